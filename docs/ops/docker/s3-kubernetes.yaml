# An S3 store in one pod, in place of MinIO. docs/guides/s3.md has the steps. First make the secret:
#
#   kubectl create secret generic holdfast --from-literal=access-key=shop --from-literal=secret-key="$(openssl rand -hex 20)"
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: holdfast
spec:
  serviceName: holdfast
  replicas: 1 # a store has one writer
  selector:
    matchLabels: {app: holdfast}
  template:
    metadata:
      labels: {app: holdfast}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 4710
        runAsGroup: 4710
        fsGroup: 4710
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: holdfast
          image: registry.example.com/holdfast:VERSION
          args: [serve, s3, --store, /data/store, --listen, ":9000", --plain-http]
          env:
            - {name: HOLDFAST_ACCESS_KEY_FILE, value: /run/secrets/holdfast/access-key}
            - {name: HOLDFAST_SECRET_KEY_FILE, value: /run/secrets/holdfast/secret-key}
            - {name: HOLDFAST_BUCKETS, value: "photos,invoices"}
          ports:
            - {name: s3, containerPort: 9000}
          startupProbe:
            httpGet: {path: /_livez, port: s3}
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet: {path: /_livez, port: s3}
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {path: /_readyz, port: s3}
            timeoutSeconds: 5
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: key, mountPath: /run/secrets/holdfast, readOnly: true}
      volumes:
        - name: key
          secret: {secretName: holdfast}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 100Gi}
---
apiVersion: v1
kind: Service
metadata:
  name: holdfast
spec:
  selector: {app: holdfast}
  ports:
    - {name: s3, port: 9000, targetPort: s3}
