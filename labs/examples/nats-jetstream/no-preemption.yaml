# lab run compose.yaml no-preemption.yaml --on sim
# Goroutines are not preempted at random. Without this setting, the start-up race that README.md describes keeps most
# runs of 2.10.25 from creating the stream.
x-lab:
  preemption: off
