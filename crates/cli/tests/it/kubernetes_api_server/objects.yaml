# Invented objects of many kinds, for a real API server. Nothing runs them, and no host in them is contacted.
apiVersion: v1
kind: ConfigMap
metadata:
  name: awkward
  namespace: teashop
  annotations: {"yes": "no", "010": "1e3", empty: ""}
immutable: false
data:
  "yes": "yes"
  "n": "Off"
  "010": "010"
  "1e3": "1e3"
  "null": "~"
  "2026-01-02": "2026-01-02"
  "1_000": "0x_1f"
  "-": "-"
  timestamp: "2026-01-02 03:04:05"
  sexagesimal: "1:20"
  sexagesimal-float: "190:20:30.15"
  binary: "-0b101"
  octal: "0O17"
  hex: "0X1F"
  float: "1_0.5e+3"
  underscores: "1__0_"
  dot: "-.5"
  infinity: "+.Inf"
  merge: "<<"
  equals: "="
  empty: ""
  space: " "
  question: "? a"
  colon: "a:"
  quotes: "'a' \"b\" \\c"
  percent: "%TAG"
  documents: "a\n---\nb\n...\n"
  comment: "a\n# b\n"
  lines: "one\ntwo\n"
  no-last-newline: "one\ntwo"
  last-newlines: "one\n\n\n"
  only-newline: "\n"
  only-newlines: "\n\n"
  first-newline: "\none\n"
  first-newline-then-space: "\n  one\ntwo\n"
  leading-spaces: "  one\ntwo\n"
  trailing-spaces: "one  \ntwo \n"
  blank-lines: "one\n\n  \n\ntwo\n "
  blank-first-line: "  \none\n"
  tabs: "\tone\n\ttwo\t\n"
  tab: "a\tb"
  crlf: "one\r\ntwo\r\n"
  next-line: "one\u0085two"
  next-line-in-lines: "one\u0085two\nthree\n"
  separators: "one\u2028two\u2029three"
  separators-in-lines: "one\u2028two\nthree\u2029\n"
  byte-order-mark: "\uFEFFone"
  byte-order-mark-in-lines: "one\n\uFEFFtwo\n"
  no-break-space: "\u00A0one\u00A0"
  noncharacters: "one\uFFFE\uFFFF"
  noncharacters-in-lines: "one\uFFFE\n\uFFFF\n"
  emoji: "tea \U0001F375 茶\n"
  controls: "\0\a\b\e[2J\x7f\u009b"
  controls-in-lines: "one\e[2J\n\x7ftwo\n"
  markup: "<script>a && b</script>"
  long: "A line of more than eighty characters,  with two spaces, that a YAML writer might fold.   It must stay as it is."
binaryData: {bytes: AAH+/w==, nothing: ""}
---
apiVersion: teashop.example/v1
kind: Blend
metadata: {name: breakfast, namespace: teashop}
spec:
  numbers: [0, -1, 9007199254740993, 0.1, 1.5e+300, 1.0e-7, 0.30000000000000004, 123456789.12345679]
  empty: {map: {}, list: [], text: ""}
  nested: [[1, [2]], [], [{a: [{}]}], [" one\ntwo\n"], {text: "  one\ntwo\n", more: [{text: " a\nb"}]}]
  keys: {"": a, "a: b": c, "one\ntwo": d, "1:20": e, "true": f, "#1": g, "~": h, "a\u2028b": i}
---
apiVersion: v1
kind: Secret
metadata: {name: orders-database, namespace: teashop}
stringData: {password: not-a-real-password, empty: ""}
data: {key: AAH+/w==}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: web, namespace: teashop}
automountServiceAccountToken: false
imagePullSecrets: [{name: registry}]
---
apiVersion: v1
kind: Pod
metadata: {name: web, namespace: teashop, labels: {app: web}}
spec:
  serviceAccountName: web
  terminationGracePeriodSeconds: 0
  securityContext: {runAsUser: 0, supplementalGroups: [7, 4000], seccompProfile: {type: RuntimeDefault}}
  nodeSelector: {disk: ssd}
  tolerations: [{operator: Exists}]
  affinity:
    podAntiAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
      - {weight: 10, podAffinityTerm: {topologyKey: zone, labelSelector: {}}}
  topologySpreadConstraints: [{maxSkew: 1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule}]
  initContainers: [{name: log, image: "registry.example/log:1", restartPolicy: Always}]
  containers:
  - name: web
    image: "registry.example/web:2.4"
    command: [sh, -c, "echo 'tea'\nexec web\n", ""]
    ports: [{name: http, containerPort: 8080}]
    env:
    - {name: EMPTY, value: ""}
    - {name: PASSWORD, valueFrom: {secretKeyRef: {name: orders-database, key: password, optional: false}}}
    - {name: MEMORY, valueFrom: {resourceFieldRef: {resource: limits.memory}}}
    envFrom: [{configMapRef: {name: awkward}}]
    resources: {requests: {cpu: 100m, memory: 128Mi}, limits: {cpu: "1", memory: 1e9}}
    livenessProbe: {httpGet: {port: http, httpHeaders: [{name: Probe, value: ""}]}}
    readinessProbe: {tcpSocket: {port: 8080}}
    startupProbe: {grpc: {port: 9090}}
    lifecycle: {preStop: {sleep: {seconds: 0}}}
    securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
    volumeMounts: [{name: cache, mountPath: /cache}]
  volumes:
  - {name: cache, emptyDir: {}}
  - {name: settings, configMap: {name: awkward, items: [{key: lines, path: lines, mode: 0}]}}
  - {name: host, hostPath: {path: /srv}}
  - name: all
    projected:
      sources:
      - serviceAccountToken: {path: token}
      - secret: {name: orders-database}
      - downwardAPI: {items: [{path: name, fieldRef: {fieldPath: metadata.name}}]}
  - name: scratch
    ephemeral: {volumeClaimTemplate: {spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: teashop}
spec:
  replicas: 0
  strategy: {rollingUpdate: {maxSurge: 25%, maxUnavailable: 0}}
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: web, image: "registry.example/web:2.4"}]}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata: {name: search, namespace: teashop}
spec:
  selector: {matchExpressions: [{key: app, operator: In, values: [search]}]}
  template:
    metadata: {labels: {app: search}}
    spec: {containers: [{name: search, image: "registry.example/search:1"}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: orders, namespace: teashop}
spec:
  selector: {matchLabels: {app: orders}}
  template:
    metadata: {labels: {app: orders}}
    spec: {containers: [{name: orders, image: "registry.example/orders:1"}]}
  volumeClaimTemplates:
  - metadata: {name: data}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Gi}}}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: log, namespace: teashop}
spec:
  selector: {matchLabels: {app: log}}
  template:
    metadata: {labels: {app: log}}
    spec: {hostNetwork: true, containers: [{name: log, image: "registry.example/log:1"}]}
---
apiVersion: apps/v1
kind: ControllerRevision
metadata: {name: orders-1, namespace: teashop}
revision: 0
data: {spec: {template: {$patch: replace}}}
---
apiVersion: v1
kind: ReplicationController
metadata: {name: legacy, namespace: teashop}
spec:
  template:
    metadata: {labels: {app: legacy}}
    spec: {containers: [{name: legacy, image: "registry.example/legacy:1"}]}
---
apiVersion: v1
kind: PodTemplate
metadata: {name: worker, namespace: teashop}
template:
  spec: {containers: [{name: worker, image: "registry.example/worker:1"}]}
---
apiVersion: batch/v1
kind: Job
metadata: {name: import, namespace: teashop}
spec:
  backoffLimit: 0
  podFailurePolicy: {rules: [{action: FailJob, onExitCodes: {operator: In, values: [1, 42]}}]}
  template:
    spec: {restartPolicy: Never, containers: [{name: import, image: "registry.example/import:1"}]}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: count, namespace: teashop}
spec:
  schedule: "*/5 * * * *"
  jobTemplate:
    spec:
      template:
        spec: {restartPolicy: OnFailure, containers: [{name: count, image: "registry.example/count:1"}]}
---
apiVersion: v1
kind: Service
metadata: {name: web, namespace: teashop}
spec:
  type: LoadBalancer
  externalTrafficPolicy: Local
  selector: {app: web}
  ports: [{name: http, port: 80, targetPort: http}, {name: dns, port: 53, protocol: UDP}]
---
apiVersion: v1
kind: Service
metadata: {name: orders, namespace: teashop}
spec: {clusterIP: None, selector: {app: orders}}
---
apiVersion: v1
kind: Endpoints
metadata: {name: warehouse, namespace: teashop}
subsets: [{addresses: [{ip: 192.0.2.7}], ports: [{port: 5432}]}]
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: warehouse, namespace: teashop}
addressType: IPv4
endpoints: [{addresses: [192.0.2.7], conditions: {ready: false}}]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: web, namespace: teashop}
spec:
  tls: [{hosts: [teashop.example], secretName: web}]
  rules:
  - host: teashop.example
    http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}]}
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: {name: edge}
spec: {controller: teashop.example/edge}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: web, namespace: teashop}
spec:
  podSelector: {}
  ingress: [{}]
  egress: [{to: [{namespaceSelector: {}}, {ipBlock: {cidr: 192.0.2.0/24}}], ports: [{port: 80, endPort: 90}]}]
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: orders}
spec:
  capacity: {storage: 10Gi}
  accessModes: [ReadWriteOnce]
  claimRef: {namespace: teashop, name: orders}
  csi: {driver: disks.teashop.example, volumeHandle: "0017", volumeAttributes: {fast: "true"}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: orders, namespace: teashop}
spec: {storageClassName: "", accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Gi}}}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: fast}
provisioner: disks.teashop.example
parameters: {iops: "3000"}
---
apiVersion: storage.k8s.io/v1
kind: VolumeAttributesClass
metadata: {name: gold}
driverName: disks.teashop.example
parameters: {iops: "9000"}
---
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata: {name: disks.teashop.example}
spec: {attachRequired: false, tokenRequests: [{audience: ""}]}
---
apiVersion: v1
kind: Node
metadata: {name: shelf-1}
spec: {podCIDR: 10.1.0.0/24, taints: [{key: tea, effect: NoSchedule}]}
status: {capacity: {cpu: "4"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: LimitRange
metadata: {name: claims, namespace: teashop}
spec: {limits: [{type: PersistentVolumeClaim, max: {storage: 1Ti}}]}
---
apiVersion: v1
kind: ResourceQuota
metadata: {name: kettles, namespace: teashop}
spec: {hard: {count/kettles.teashop.example: "0"}}
---
apiVersion: v1
kind: Event
metadata: {name: web.1, namespace: teashop}
involvedObject: {kind: Pod, namespace: teashop, name: web}
reason: Pulled
message: 'Pulled image "registry.example/web:2.4"'
firstTimestamp: "2026-01-02T03:04:05Z"
---
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata: {name: counter, namespace: teashop}
spec: {holderIdentity: "", leaseTransitions: 0, renewTime: "2026-01-02T03:04:05.000060Z"}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: web, namespace: teashop}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}
  maxReplicas: 9
  metrics: [{type: Pods, pods: {metric: {name: orders}, target: {type: AverageValue, averageValue: 1500m}}}]
  behavior: {scaleDown: {stabilizationWindowSeconds: 0}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: web, namespace: teashop}
spec: {maxUnavailable: 0, selector: {}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: reader, namespace: teashop}
rules: [{apiGroups: [""], resources: ["*"], verbs: [get, list]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: reader, namespace: teashop}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: reader}
subjects: [{kind: ServiceAccount, name: web}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: "teashop:staff"}
aggregationRule: {clusterRoleSelectors: [{matchLabels: {staff: "true"}}]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: "teashop:staff"}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "teashop:staff"}
subjects: [{kind: Group, name: staff}]
---
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: {name: idle}
value: -10
---
apiVersion: node.k8s.io/v1
kind: RuntimeClass
metadata: {name: small}
handler: small
overhead: {podFixed: {memory: 64Mi}}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: kettles}
webhooks:
- name: kettles.teashop.example
  admissionReviewVersions: [v1]
  sideEffects: None
  clientConfig: {service: {namespace: teashop, name: web}, caBundle: AAH+/w==}
  rules: [{apiGroups: [teashop.example], apiVersions: [v1], operations: [CREATE], resources: [kettles]}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: kettles}
spec:
  matchConstraints:
    resourceRules: [{apiGroups: [teashop.example], apiVersions: [v1], operations: [CREATE], resources: [kettles]}]
  variables: [{name: litres, expression: object.spec.litres}]
  validations: [{expression: "variables.litres <= 2"}]
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata: {name: scale, namespace: teashop}
spec:
  spec:
    devices:
      requests: [{name: scale, exactly: {deviceClassName: scales}}]
      config: [{opaque: {driver: scales.teashop.example, parameters: {unit: gram}}}]
