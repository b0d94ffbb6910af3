# A set of seeds in 40 parts, which needs no NATS server; see docs/guides/campaigns.md.
# Replace REGISTRY/lab with lab's image in your registry. Then run:
#
#   kubectl apply -f parts.yaml
#
# Afterwards, run "lab summary /store" in a pod that mounts the volume lab-parts at /store.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: lab-parts}
spec:
  accessModes: [ReadWriteMany] # all pods share this volume
  resources: {requests: {storage: 10Gi}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: lab-parts}
spec:
  completionMode: Indexed
  completions: 40
  parallelism: 20
  backoffLimitPerIndex: 0 # a failed part does not stop the other parts
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: part
          image: REGISTRY/lab
          args: [run, queue, --seeds, "1000000", --part, index/40, --keep, first, --store, /store/$(JOB_COMPLETION_INDEX)]
          volumeMounts: [{name: store, mountPath: /store}]
      volumes: [{name: store, persistentVolumeClaim: {claimName: lab-parts}}]
