# A hub cluster of three pods. First create the secret pigeon-hub-cluster: see docs/operate/hub-cluster.md.
#
#   kubectl apply -f hub.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: pigeon-hub
  labels: { app: pigeon-hub }
spec:
  replicas: 3
  selector:
    matchLabels: { app: pigeon-hub }
  strategy:
    rollingUpdate: { maxUnavailable: 0, maxSurge: 1 }
  template:
    metadata:
      labels: { app: pigeon-hub }
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 40 # the preStop pause, and 30 s to hand over to the other processes
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        runAsGroup: 1654
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints: # losing a machine with two pods would lose the majority
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: pigeon-hub }
      containers:
        - name: hub
          image: peerpigeon/pigeon:latest # replace with your image: docs/operate/deployment.md#run-pigeon-in-a-container
          args:
            - hub
            - --listen=http://0.0.0.0:3000
            - --cluster=$(POD_IP):4053
            - --cluster-dns=pigeon-hub-cluster
            - --cluster-quorum=2 # more than half of the replicas
            - --cluster-certificate=/etc/pigeon/tls-combined.pem
            - --cluster-ca=/etc/pigeon/ca.crt
          env:
            - name: POD_IP
              valueFrom:
                fieldRef: { fieldPath: status.podIP }
          ports:
            - { name: http, containerPort: 3000 }
            - { name: cluster, containerPort: 4053 }
          lifecycle:
            preStop: # the Service still sends clients here for a moment after the pod starts to terminate
              sleep: { seconds: 10 } # needs Kubernetes 1.30
          startupProbe:
            httpGet: { path: /health/live, port: http }
            periodSeconds: 2
            failureThreshold: 60
          livenessProbe: # independent of the cluster, so that a pod that waits for the others is not restarted
            httpGet: { path: /health/live, port: http }
            timeoutSeconds: 6
            periodSeconds: 10
            failureThreshold: 3
          readinessProbe: # no clients until this pod has joined the cluster
            httpGet: { path: /health/ready, port: http }
            timeoutSeconds: 6
            periodSeconds: 5
            failureThreshold: 2
          resources:
            requests: { cpu: 250m, memory: 256Mi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: cluster, mountPath: /etc/pigeon, readOnly: true }
      volumes:
        - name: cluster
          secret: { secretName: pigeon-hub-cluster }
---
# For clients: ws://pigeon-hub:3000
apiVersion: v1
kind: Service
metadata:
  name: pigeon-hub
spec:
  selector: { app: pigeon-hub }
  ports:
    - { name: http, port: 3000, targetPort: http }
---
# For cluster discovery: this name resolves to the address of every pod.
apiVersion: v1
kind: Service
metadata:
  name: pigeon-hub-cluster
spec:
  clusterIP: None
  publishNotReadyAddresses: true # pods become ready only after they have found each other
  selector: { app: pigeon-hub }
  ports:
    - { name: cluster, port: 4053, targetPort: cluster }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: pigeon-hub
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: pigeon-hub }
