apiVersion: v2
name: storefront
description: One region of a shop that cannot oversell
type: application
version: 0.5.0
appVersion: 0.5.0
kubeVersion: ">=1.30.0-0"
