apiVersion: apps/v1
kind: Deployment
metadata:
  annotations:
    note: "yes"
  creationTimestamp: "2027-01-05T10:59:43Z"
  generation: 1
  labels:
    app: web
    node-role.kubernetes.io/x: ""
  name: web
  namespace: default
  resourceVersion: "67"
  uid: 42dfd6db-2c75-421c-a050-f119f3506707
spec:
  progressDeadlineSeconds: 600
  replicas: 3
  revisionHistoryLimit: 10
  selector:
    matchLabels:
      app: web
  strategy:
    rollingUpdate:
      maxSurge: 25%
      maxUnavailable: 25%
    type: RollingUpdate
  template:
    metadata:
      labels:
        app: web
    spec:
      automountServiceAccountToken: false
      containers:
      - args:
        - --port=80
        - "80"
        - 'a: b'
        env:
        - name: A
          valueFrom:
            configMapKeyRef:
              key: a
              name: settings
        - name: EMPTY
        image: nginx:1.28
        imagePullPolicy: IfNotPresent
        livenessProbe:
          failureThreshold: 3
          periodSeconds: 10
          successThreshold: 1
          tcpSocket:
            port: 80
          timeoutSeconds: 1
        name: web
        ports:
        - containerPort: 80
          name: http
          protocol: TCP
        readinessProbe:
          failureThreshold: 3
          httpGet:
            path: /healthz
            port: http
            scheme: HTTP
          periodSeconds: 10
          successThreshold: 1
          timeoutSeconds: 1
        resources:
          limits:
            cpu: "1"
          requests:
            cpu: 100m
            memory: 64Mi
        terminationMessagePath: /dev/termination-log
        terminationMessagePolicy: File
        volumeMounts:
        - mountPath: /cache
          name: cache
      dnsPolicy: ClusterFirst
      restartPolicy: Always
      schedulerName: default-scheduler
      securityContext:
        runAsUser: 0
        supplementalGroups:
        - 1
        - 2
      terminationGracePeriodSeconds: 30
      tolerations:
      - operator: Exists
      volumes:
      - emptyDir: {}
        name: cache
      - configMap:
          defaultMode: 420
          name: settings
        name: settings
status: {}
