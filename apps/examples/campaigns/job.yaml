# A campaign as a Kubernetes Indexed Job (docs/service/campaigns.md).
#
# Set the image, which needs your simulator and a shell, and the claim, which all pods must be able to write (ReadWriteMany). Give each
# campaign a new SEED, and keep SHARDS equal to `completions`. A pod that is evicted continues its shard in the next pod.
apiVersion: batch/v1
kind: Job
metadata:
  generateName: campaign-
spec:
  completionMode: Indexed
  completions: 8
  parallelism: 8
  backoffLimit: 16
  podReplacementPolicy: Failed  # Otherwise the next pod of a shard starts while the evicted one still writes.
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: shard
          image: example.org/tally-sim:latest
          command: [sh, -c]
          # The exit code 1 means a finding. `merge` reports it, and the pod must not be retried for it.
          args:
            - >-
              tally_sim campaign /results --time-limit 30m --jobs 2
              --seed "$SEED" --shard "$JOB_COMPLETION_INDEX/$SHARDS" || [ $? = 1 ]
          env:
            - {name: SEED, value: "1"}
            - {name: SHARDS, value: "8"}
          resources:
            # One core for each of --jobs.
            requests: {cpu: "2", memory: 1Gi}
            limits: {memory: 2Gi}
          volumeMounts:
            - {name: results, mountPath: /results}
      volumes:
        - name: results
          persistentVolumeClaim:
            claimName: campaign-results
