#!/bin/sh
# Submits a campaign as a Slurm array, and a job that merges its shards (docs/service/campaigns.md).
#
# usage: slurm.sh SIMULATOR DIR SHARDS [FLAGS OF campaign...]
#
# All nodes must see SIMULATOR and DIR. sbatch takes its options from the environment, such as SBATCH_PARTITION and SBATCH_TIMELIMIT;
# allow a few minutes more than --time-limit, for shrinking. CPUS is the number of cores of each shard.
set -eu

if [ $# -lt 3 ]; then
  echo "usage: $0 SIMULATOR DIR SHARDS [FLAGS OF campaign...]" >&2
  exit 2
fi
simulator=$(realpath "$1")
mkdir -p "$2"
directory=$(realpath "$2")
shards=$3
shift 3
seed=$(date +%s)

# A task that Slurm requeues continues its shard.
array=$(sbatch --parsable --job-name=campaign --array="0-$((shards - 1))" --cpus-per-task="${CPUS:-1}" --requeue \
  --output="$directory/campaign-$seed-%a.log" /dev/stdin "$simulator" campaign "$directory" --seed "$seed" "$@" <<'END'
#!/bin/sh
exec "$@" --shard "$SLURM_ARRAY_TASK_ID/$SLURM_ARRAY_TASK_COUNT" --jobs "$SLURM_CPUS_PER_TASK"
END
)
array=${array%%;*}

# `afterany` also merges when a shard was killed, and the page then shows the gap.
merge=$(sbatch --parsable --job-name=campaign-merge --dependency="afterany:$array" --output="$directory/campaign-$seed-merge.log" \
  /dev/stdin "$simulator" merge "$directory" --seed "$seed" -o "$directory/campaign-$seed/page" <<'END'
#!/bin/sh
exec "$@"
END
)
echo "job $array runs the shards, and job ${merge%%;*} writes $directory/campaign-$seed/page/index.html"
