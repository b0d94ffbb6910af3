# The fills of api1 are delayed, so the invalidations of api2 overtake them.
format: 1
faults:
  - {kind: slow, links: [api1>cache], at: 1s, for: 10s, quality: {delay: 200ms}}
