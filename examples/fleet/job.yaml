# A sweep as an Indexed Job, for Kubernetes 1.33 or later: see docs/sweeps.md.
# There is no rule for exit code 2, because Go's runtime also uses it after a panic.
apiVersion: batch/v1
kind: Job
metadata:
  generateName: sweep-
spec:
  completionMode: Indexed
  completions: 10000
  parallelism: 400
  backoffLimitPerIndex: 3
  maxFailedIndexes: 10 # stop early after this many failed shards
  podFailurePolicy:
    rules:
    - action: Ignore # evicted: the shard is started again
      onPodConditions:
      - type: DisruptionTarget
        status: "True"
    - action: FailIndex # a check failed: a retry would fail too
      onExitCodes:
        operator: In
        values: [3, 4, 5, 6, 7]
  template:
    spec:
      restartPolicy: Never
      containers:
      - name: simulate
        image: registry.example/simulate:1 # give its digest: all workers must run one build
        command: [simulate]
        args: [-seeds, 1-250000, -scenario, all, -out, /sweep, -jobs, "1", -shard, $(JOB_COMPLETION_INDEX)/10000]
        resources:
          requests:
            cpu: "1"
            memory: 1Gi
        volumeMounts:
        - name: sweep
          mountPath: /sweep
      volumes:
      - name: sweep
        persistentVolumeClaim:
          claimName: sweep
