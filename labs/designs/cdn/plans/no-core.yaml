# All origin nodes crash together and stay down for 14 s. Edge caches keep serving their copies, and mark the replies as
# stale once their leases have expired.
format: 1
faults:
  - kind: kill
    form: role
    at: 8s
    for: 14s
    role: all core nodes
