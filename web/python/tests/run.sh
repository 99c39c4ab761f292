#!/usr/bin/env bash
# Checks and tests the Python packages: npm run test:python
set -u
cd "$(dirname "$0")/.."

# What differs most between versions: syntax trees, classes, pickling, futures and HTTP.
in_oldest_python=(
  tests/test_functions.py::test_same_answer_as_a_loop
  tests/test_drop_in.py::test_process_pool
  tests/test_call_files.py::test_files_are_read_by_their_usual_paths_and_outputs_come_back
  tests/test_sample_check.py::test_a_difference_fails_its_item_and_the_other_results_arrive
  tests/test_reconnection.py::test_a_pool_continues_its_job_after_a_cut
)
# On the core that the static checks leave idle, and with the gateway on its other runtime.
deno=$(node --import tsx ../../e2e/tools/deno.ts) || exit 1
GATEWAY_DENO=$deno "${OLDEST_PYTHON:-python3.9}" -B -m pytest -q \
  "${in_oldest_python[@]}" tests/test_gateway_contract.py &
oldest=$!

selection="not soak_only"
[ -z "${SOAK:-}" ] || selection=""

ruff check && ruff format --check && mypy && python3 -B -m pytest -q --numprocesses auto -m "$selection"
status=$?
wait $oldest && exit $status
