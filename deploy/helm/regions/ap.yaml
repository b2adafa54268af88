region: ap
regions:
  - {name: ap, domain: shop-ap.svc.clusterset.local}
  - {name: us, domain: shop-us.svc.clusterset.local}
  - {name: eu, domain: shop-eu.svc.clusterset.local}
backup: {inOtherRegion: true}
