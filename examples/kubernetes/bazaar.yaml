# Three interchangeable servers of a shop in PostgreSQL. Change the three marked values, and create the Secret first:
# docs/operations/several-servers.md#run-on-kubernetes
apiVersion: apps/v1
kind: Deployment
metadata:
  name: bazaar
spec:
  replicas: 3
  selector:
    matchLabels: { app: bazaar }
  strategy:
    rollingUpdate: { maxSurge: 1, maxUnavailable: 0 }
  # A new pod is ready only after it has replayed the whole order log.
  progressDeadlineSeconds: 3600
  template:
    metadata:
      labels: { app: bazaar }
    spec:
      # Kubernetes would turn the names of Services into variables such as BAZAAR_PORT, which look like options.
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      # During a rollout, matchLabelKeys leaves out the old pods. Counting them could put two new ones on one node.
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: bazaar }
          matchLabelKeys: [pod-template-hash]
        # Delete this constraint if your nodes have no zone label, or the scheduler ignores the one above too.
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: bazaar }
          matchLabelKeys: [pod-template-hash]
      containers:
        - name: bazaar
          # Change this to a released image, or to your own build of Containerfile.
          image: registry.example/bazaar:VERSION
          ports:
            - { name: http, containerPort: 8080 }
          env:
            # Change this to the URL at which customers reach the shop.
            - { name: BAZAAR_PUBLIC_URL, value: "https://shop.example" }
            # Change this to the IP range of your ingress controller or load balancer.
            - { name: BAZAAR_TRUST_PROXY, value: 10.0.0.0/8 }
            - { name: BAZAAR_PRODUCTS, value: none }
            - { name: BAZAAR_ORDERS, value: token }
            - { name: BAZAAR_REPLICAS, value: "1" }
            - name: BAZAAR_DATABASE
              valueFrom:
                secretKeyRef: { name: bazaar, key: database-url }
            - name: ADMIN_TOKEN
              valueFrom:
                secretKeyRef: { name: bazaar, key: admin-token }
          # /health needs neither the database nor the log, so these two probes pass during an outage or a long replay.
          # A pod that starts during an outage waits for the database, and logs why.
          startupProbe:
            httpGet: { path: /health, port: http }
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 120
          livenessProbe:
            httpGet: { path: /health, port: http }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # A database outage affects every pod, so they stay in the Service for its first 15 seconds.
          readinessProbe:
            httpGet: { path: /ready, port: http }
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 4
          lifecycle:
            # The port closes about a second after SIGTERM, so the pod must be out of the Service by then.
            preStop:
              exec: { command: [sleep, "10"] }
          resources:
            requests: { cpu: 500m, memory: 512Mi }
            limits: { memory: 1Gi }
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
      volumes:
        - { name: data, emptyDir: {} }
---
apiVersion: v1
kind: Service
metadata:
  name: bazaar
spec:
  selector: { app: bazaar }
  ports:
    - { name: http, port: 80, targetPort: http }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: bazaar
spec:
  maxUnavailable: 1
  # During a database outage no pod is ready, which would otherwise block every eviction.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: { app: bazaar }
