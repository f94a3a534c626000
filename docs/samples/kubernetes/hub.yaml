# One hub of three processes. First make the secret pigeon-hub-cluster: docs/cluster-discovery.md.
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
      topologySpreadConstraints: # two on a machine that fails would be most of the hub
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: pigeon-hub }
      containers:
        - name: hub
          image: peerpigeon/pigeon:latest # yours: docs/operations.md#run-it-in-a-container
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
          livenessProbe: # says nothing of the other processes: who waits for them is not started again
            httpGet: { path: /health/live, port: http }
            timeoutSeconds: 6
            periodSeconds: 10
            failureThreshold: 3
          readinessProbe: # no clients while this process is not in the hub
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
# For the processes of the hub: each address of this name is one of them.
apiVersion: v1
kind: Service
metadata:
  name: pigeon-hub-cluster
spec:
  clusterIP: None
  publishNotReadyAddresses: true # they are ready when they have found each other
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
