# `kitchen serve` for the project `shop`, whose members are pods of the same namespace.
# docs/reference/serve.md says what it needs.
apiVersion: v1
kind: ServiceAccount
metadata: {name: kitchen}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: kitchen}
rules:
- {apiGroups: [""], resources: [pods], verbs: [create, get, list, watch, delete]}
- {apiGroups: [""], resources: [pods/exec, pods/portforward], verbs: [get, create]}
- {apiGroups: [""], resources: [pods/log], verbs: [get]}
- {apiGroups: [""], resources: [events], verbs: [list]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: kitchen}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: kitchen}
subjects: [{kind: ServiceAccount, name: kitchen}]
---
# The queue, the records and the states of the machines.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: kitchen}
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 10Gi}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: kitchen}
spec:
  # One server at a time can have a project. kustomization.yml adds a standby.
  replicas: 1
  strategy: {type: Recreate}
  selector: {matchLabels: {app: kitchen}}
  template:
    metadata: {labels: {app: kitchen}}
    spec:
      serviceAccountName: kitchen
      # Longer than --grace, so that runs undo their faults.
      terminationGracePeriodSeconds: 370
      # The first process of the pod then collects the processes that runs leave behind.
      shareProcessNamespace: true
      # Otherwise the Service adds variables that begin with KITCHEN_.
      enableServiceLinks: false
      containers:
      - name: kitchen
        image: example.com/shop-tests:1.4
        command: [kitchen, serve, /shop]
        args:
        - --listen=0.0.0.0:7780
        - --behind-proxy
        - --public-url=https://kitchen.example.com
        - --token-file=/etc/kitchen/tokens
        ports: [{name: http, containerPort: 7780}]
        livenessProbe: {httpGet: {path: /healthz, port: http}, timeoutSeconds: 5}
        readinessProbe: {httpGet: {path: /readyz, port: http}, timeoutSeconds: 5, periodSeconds: 2}
        volumeMounts:
        - {name: state, mountPath: /shop/.kitchen}
        - {name: tokens, mountPath: /etc/kitchen, readOnly: true}
      volumes:
      - {name: state, persistentVolumeClaim: {claimName: kitchen}}
      - {name: tokens, secret: {secretName: kitchen}}
---
apiVersion: v1
kind: Service
metadata: {name: kitchen}
spec:
  selector: {app: kitchen}
  ports: [{name: http, port: 80, targetPort: http}]
