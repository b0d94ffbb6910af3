# With compose.yaml: servers that repair their data from their peers.
x-repairing: &repairing
  command: server -peers n1,n2,n3 -repair -check-meta=${check_meta:-true}

services: {n1: *repairing, n2: *repairing, n3: *repairing}

x-lab:
  tolerates: [corruption]
  rate: 8
