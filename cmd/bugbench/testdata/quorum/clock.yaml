x-lab:
  tolerates: [clock]
