# serve.yml with a standby replica. docs/reference/serve.md says what it needs.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [serve.yml]
patches:
- target: {kind: Role}
  patch: |
    # Kubernetes cannot limit `create` to a name.
    - {op: add, path: /rules/-, value: {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create]}}
    - op: add
      path: /rules/-
      value: {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [kitchen], verbs: [get, update]}
- target: {kind: PersistentVolumeClaim}
  patch: |
    - {op: replace, path: /spec/accessModes, value: [ReadWriteMany]}
- target: {kind: Deployment}
  patch: |
    - {op: replace, path: /spec/replicas, value: 2}
    - {op: add, path: /spec/template/spec/containers/0/args/-, value: --lease=kitchen}
    # The standby waits for the runs of a deleted pod. It undoes the faults that they leave.
    - {op: add, path: /spec/template/spec/containers/0/args/-, value: --grace=20s}
    # A frozen server keeps the locks of its projects until it is killed.
    - {op: add, path: /spec/template/spec/containers/0/livenessProbe/terminationGracePeriodSeconds, value: 5}
    - op: add
      path: /spec/template/spec/affinity
      value:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 100
            podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: kitchen}}}
