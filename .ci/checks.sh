# shellcheck shell=bash
# Declares, selects and runs the checks of .ci/run and .ci/long. A check is a command with a name.
shopt -s nullglob

logs=artifacts/ci/logs
repeat_command=.ci/run
max_running=1
time_limit=30m

names=()
selected=()
failed=()
declare -A command_of=() max_running_of=() is_online=() started_at=() name_of_job=()

# check NAME COMMAND…: declares a check. It starts when fewer than $max_running run, and sees only loopback.
check() {
  local name=$1
  shift
  names+=("$name")
  command_of[$name]=$(printf '%q ' "$@")
  max_running_of[$name]=$max_running
}

# check_online NAME COMMAND…: declares a check that downloads.
check_online() {
  check "$@"
  is_online[$1]=true
}

# check_tests NAME PROJECT FILTER [VARIABLE=VALUE…]
check_tests() {
  local name=$1 project=$2 filter=$3
  shift 3
  # Given the project instead of its assembly, dotnet test would start MSBuild.
  check "$name" env "$@" dotnet test "$project/bin/Release/net11.0/$(basename "$project").dll" --filter "$filter" \
    --settings tests/tests.runsettings --logger 'console;verbosity=minimal' --logger "trx;LogFileName=$name.trx" \
    --results-directory "$logs" -- RunConfiguration.TreatNoTestsAsError=true
}

# name_of PROJECT: "hub.cluster" for tests/PeerPigeon.Hub.Cluster.Tests
name_of() {
  local name
  name=$(basename "$1" .Tests)
  name=${name#PeerPigeon.}
  echo "${name,,}"
}

# projects_with PATTERN PROJECT…: those whose sources contain the pattern
projects_with() {
  local pattern=$1 project
  shift
  for project in "$@"; do
    if grep -rq --include '*.cs' --include '*.csproj' "$pattern" "$project"; then
      echo "$project"
    fi
  done
}

refuse() {
  echo "$*" >&2
  exit 2
}

# matches NAME PATTERN…
matches() {
  local name=$1 pattern
  shift
  for pattern in "$@"; do
    # shellcheck disable=SC2053 # the pattern can contain *
    [[ $name == $pattern ]] && return 0
  done
  return 1
}

# select_checks ARGUMENT…: reads the command line.
select_checks() {
  local name pattern
  case ${1:-} in
    --list) printf '%s\n' "${names[@]}"; exit ;;
    --help | -h) sed -n '2,/^set /s/^# //p' ".ci/$(basename "$0")"; exit ;;
  esac
  for pattern in "$@"; do
    selected=("${names[@]}")
    is_selected "$pattern" || refuse "'$pattern' is not a check; use one of: ${names[*]}"
  done
  selected=()
  for name in "${names[@]}"; do
    if matches "$name" "${@:-*}"; then
      selected+=("$name")
    fi
  done
  echo "Checks to run: ${selected[*]}"
}

# is_selected PATTERN…: whether any selected check matches
is_selected() {
  local name
  for name in "${selected[@]}"; do
    matches "$name" "$@" && return 0
  done
  return 1
}

# step COMMAND…: runs a preparation, and ends the script if it fails.
step() {
  local started=$SECONDS
  echo "== $*"
  if ! "$@" </dev/null; then
    echo "FAILED, so no check has run. Repeat it with: $(printf '%q ' "$@")" >&2
    exit 1
  fi
  echo "   $((SECONDS - started)) s"
}

# Sets $offline to the prefix that runs a command in a network namespace with only loopback.
find_network_namespace() {
  local options
  for options in -n -rn; do
    offline=(unshare "$options" sh -c 'ip link set lo up && exec "$@"' sh)
    "${offline[@]}" true 2>/dev/null && return
  done
  offline=()
  echo "unshare -n is not available, so the checks can see this machine's networks"
}

start_check() {
  local name=$1 prefix=("${offline[@]}")
  if [[ -v is_online[$name] ]]; then
    prefix=()
  fi
  echo "== $name: started"
  started_at[$name]=$SECONDS
  # timeout leads a new process group, and passes a signal on to all of it. A lab needs time to remove its namespaces.
  timeout --verbose --kill-after 30s "$time_limit" "${prefix[@]}" bash -c "${command_of[$name]}" </dev/null &>"$logs/$name.log" &
  name_of_job[$!]=$name
}

# Sets $job to a check's process that has ended. `wait -n` would miss one that a signal has killed.
wait_for_any_job() {
  while true; do
    for job in "${!name_of_job[@]}"; do
      kill -0 "$job" 2>/dev/null || return 0
    done
    sleep 0.2
  done
}

# Waits for the next check to end, and reports it.
finish_check() {
  local job name log status=0
  wait_for_any_job
  wait "$job" || status=$?
  name=${name_of_job[$job]}
  log=$logs/$name.log
  unset "name_of_job[$job]"
  # A failed check can leave processes behind.
  kill -KILL -- "-$job" 2>/dev/null || true
  if ((status == 0)); then
    grep -E '^(Passed!|Skipped!|ok | +Skipped )' "$log" || true
    echo "== $name: passed after $((SECONDS - started_at[$name])) s"
  else
    failed+=("$name")
    # dotnet test reports failures as they happen, and scripts at their end.
    grep -m5 -A30 '^  Failed ' "$log" || tail -n 100 "$log"
    echo "== $name: FAILED after $((SECONDS - started_at[$name])) s"
  fi
}

stop_checks() {
  kill "${!name_of_job[@]}" 2>/dev/null || true
  wait
  echo "Interrupted" >&2
  exit 130
}

run_checks() {
  local name
  mkdir -p "$logs"
  find_network_namespace
  trap stop_checks INT TERM HUP
  for name in "${selected[@]}"; do
    while ((${#name_of_job[@]} >= max_running_of[$name])); do
      finish_check
    done
    start_check "$name"
  done
  while ((${#name_of_job[@]} > 0)); do
    finish_check
  done

  for name in "${failed[@]}"; do
    echo "FAILED $name ($logs/$name.log). Repeat it with: $repeat_command $name"
  done
  echo "Finished after $SECONDS s"
  echo "Checks: $((${#selected[@]} - ${#failed[@]})) passed, ${#failed[@]} failed"
  ((${#failed[@]} == 0))
}
