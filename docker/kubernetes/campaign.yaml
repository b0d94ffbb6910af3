# A campaign with a NATS server, 20 workers and a coordinator; see docs/guides/campaigns.md.
# Replace REGISTRY/lab with lab's image in your registry, and CHANGE-THIS with a secret. Then run:
#
#   kubectl apply -f campaign.yaml
#
# The results are in the volume lab-store.
apiVersion: v1
kind: Secret
metadata: {name: lab}
stringData: {token: CHANGE-THIS}
---
apiVersion: v1
kind: Service
metadata: {name: lab-nats}
spec:
  selector: {app: lab-nats}
  ports: [{port: 4222}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: lab-nats}
spec:
  selector: {matchLabels: {app: lab-nats}}
  template:
    metadata: {labels: {app: lab-nats}}
    spec:
      containers:
        - name: nats
          image: REGISTRY/lab
          args: [nats, --listen, "0.0.0.0:4222", --dir, /data, --token, $(TOKEN)]
          env: [{name: TOKEN, valueFrom: {secretKeyRef: {name: lab, key: token}}}]
          volumeMounts: [{name: data, mountPath: /data}]
      volumes: [{name: data, emptyDir: {}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: lab-worker}
spec:
  replicas: 20
  selector: {matchLabels: {app: lab-worker}}
  template:
    metadata: {labels: {app: lab-worker}}
    spec:
      containers:
        - name: worker
          image: REGISTRY/lab
          args: [worker, "nats://$(TOKEN)@lab-nats:4222"]
          env: [{name: TOKEN, valueFrom: {secretKeyRef: {name: lab, key: token}}}]
          resources: {requests: {cpu: "2", memory: 1Gi}, limits: {cpu: "2", memory: 4Gi}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: lab-store}
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 10Gi}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: lab-campaign}
spec:
  podFailurePolicy: # resume after an eviction, but do not retry after a verdict
    rules:
      - {action: Ignore, onPodConditions: [{type: DisruptionTarget}]}
      - {action: FailJob, onExitCodes: {operator: In, values: [1, 2, 253, 254]}}
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: campaign
          image: REGISTRY/lab
          args: [run, queue, --seeds, "1000000", --workers, "nats://$(TOKEN)@lab-nats:4222", --store, /store]
          env: [{name: TOKEN, valueFrom: {secretKeyRef: {name: lab, key: token}}}]
          volumeMounts: [{name: store, mountPath: /store}]
      volumes: [{name: store, persistentVolumeClaim: {claimName: lab-store}}]
