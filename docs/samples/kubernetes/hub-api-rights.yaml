# Permission to list the pods of the namespace, which --cluster-kubernetes needs. See docs/operate/hub-cluster.md.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: pigeon-hub
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: pigeon-hub
rules:
  - apiGroups: [""]
    resources: [pods]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: pigeon-hub
subjects:
  - kind: ServiceAccount
    name: pigeon-hub
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: pigeon-hub
