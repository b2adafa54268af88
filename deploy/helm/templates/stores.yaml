{{- /* Refuses to create an empty store beside one that has the data of a shop. */}}
{{- $volumes := list }}
{{- range (lookup "v1" "PersistentVolumeClaim" .Release.Namespace "").items }}{{ $volumes = append $volumes .metadata.name }}{{ end }}
{{- $has_inventory := regexMatch "(^| )data-inventory-" (join " " $volumes) }}
{{- $has_patroni := has "data-postgres-0" $volumes }}
{{- $has_cnpg := and (.Capabilities.APIVersions.Has "postgresql.cnpg.io/v1") (lookup "postgresql.cnpg.io/v1" "Cluster" .Release.Namespace "postgres") }}
{{- $creates_cnpg := and (include "storefront.has-cnpg" .) (not $has_cnpg) }}
{{- /* With the data of etcd, Patroni waits for a primary to copy. */}}
{{- $is_first := eq .Values.region (first .Values.postgres.patroni.regions | default "") }}
{{- $creates_patroni := and $is_first (not $has_patroni) (not (has "data-etcd-0" $volumes)) }}
{{- if and (or $creates_cnpg $creates_patroni) (or $has_inventory $has_patroni) (not .Values.postgres.startEmpty) }}
{{- fail "this namespace has the data of a shop, and these values would create an empty PostgreSQL beside it. Use the earlier values of `postgres`. If the shop has never opened, or you will restore its databases, add --set postgres.startEmpty=true" }}
{{- end }}
{{- if and (or $has_cnpg $has_patroni) (not $has_inventory) .Values.inventory.bootstrap (get .Values.inventory.nodes .Values.region) }}
{{- fail "this namespace has the database of a shop, but no volume of its inventory, which would start empty. Set inventory.bootstrap=false, and replace the node or restore a backup. See docs/operate/data.md" }}
{{- end }}
