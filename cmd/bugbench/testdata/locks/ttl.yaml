# Tests the leases instead of the lock.
x-lab:
  workload: ttl
  consistency: strong
  client: ../client ttl
