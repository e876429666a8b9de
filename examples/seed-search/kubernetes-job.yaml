# Runs a seed search as an Indexed Job, with one shard per index. Requires Kubernetes 1.29 or later.
# The Job retries lost shards and stops at the first failing seed.
#
# Set `image`, and create a ReadWriteMany PersistentVolumeClaim named `hunt`. Then run:
#
#   kubectl create configmap hunt --from-file www/scenarios/restless.scn
#   kubectl apply -f examples/seed-search/kubernetes-job.yaml
#
# Each finished shard writes a file to the volume. Combine the files with `quorarium hunt --merge *.json`.
apiVersion: batch/v1
kind: Job
metadata:
  name: hunt
spec:
  completionMode: Indexed
  completions: 100 # shards of 500 seeds
  parallelism: 20
  backoffLimitPerIndex: 5 # retries a shard that fails for any other reason
  podFailurePolicy:
    rules:
      - action: FailJob # a failing seed or a usage error stops all pods
        onExitCodes: { containerName: hunt, operator: In, values: [1, 2] }
      - action: Ignore # an evicted pod does not count as a failure
        onPodConditions: [{ type: DisruptionTarget, status: "True" }]
  template:
    spec:
      restartPolicy: Never
      terminationGracePeriodSeconds: 1
      containers:
        - name: hunt
          image: registry.example/quorarium # any image with `quorarium` and a shell
          command: [sh, -c]
          args:
            - |
              shard=$JOB_COMPLETION_INDEX from=$((1 + 500 * JOB_COMPLETION_INDEX))
              quorarium hunt /in/restless.scn --seeds $from..$((from + 500)) \
                --jobs 1 --stop-at-first --json > /out/$shard.part
              code=$?
              [ $code -gt 1 ] || mv /out/$shard.part /out/$shard.json
              exit $code
          resources: { requests: { cpu: 1, memory: 256Mi } }
          volumeMounts:
            - { name: scenario, mountPath: /in }
            - { name: results, mountPath: /out }
      volumes:
        - { name: scenario, configMap: { name: hunt } }
        - { name: results, persistentVolumeClaim: { claimName: hunt } }
