# A one-off pod in which to run `bazaar restore`: docs/operations/several-servers.md#restore-a-backup
apiVersion: v1
kind: Pod
metadata:
  name: bazaar-restore
spec:
  enableServiceLinks: false
  automountServiceAccountToken: false
  # As a container's first process, `sleep` ignores SIGTERM.
  terminationGracePeriodSeconds: 1
  securityContext:
    runAsNonRoot: true
    runAsUser: 1000
    runAsGroup: 1000
    seccompProfile: { type: RuntimeDefault }
  containers:
    - name: bazaar
      # Change this to the image in bazaar.yaml.
      image: registry.example/bazaar:VERSION
      command: [sleep, infinity]
      env:
        - name: BAZAAR_DATABASE
          valueFrom:
            secretKeyRef: { name: bazaar, key: database-url }
        - name: ADMIN_TOKEN
          valueFrom:
            secretKeyRef: { name: bazaar, key: admin-token }
      securityContext:
        readOnlyRootFilesystem: true
        allowPrivilegeEscalation: false
        capabilities: { drop: [ALL] }
      volumeMounts:
        - { name: data, mountPath: /data }
  volumes:
    - { name: data, emptyDir: {} }
