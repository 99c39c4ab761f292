// Edits that give the tests of 0.5.0's `local=True` today's hooks. That release had its own
// processes and its own scheduler, which these tests patched to decide which side runs a call.
import type { Adaptations } from './adaptation.ts';

export const forLocalPools: Adaptations = {
  '0.5.0': [
    {
      file: /test_local\.py$/,
      from: 'monkeypatch.setattr(tally, "_said_lines", set())',
      to: '__import__("eager_donors").forget_accounts(monkeypatch.setattr)',
    },
    {
      file: /test_local\.py$/,
      from: '"lull._local.request.LocalRequest.chunk_size", lambda *_: 3',
      to: `"lull._front_ends.local_map._chunks",
        lambda _, function, rows, count: [Calls(STARMAP_CHUNK, function, rows)]`,
    },
    {
      file: /test_local\.py$/,
      from: 'from lull._local.dispatcher import LocalDispatcher',
      to: `from lull._local.calls import STARMAP_CHUNK, Calls
from lull._local.worker_session import WorkerSession`,
    },
    {
      file: /test_local\.py$/,
      from: /LocalDispatcher(\.|, ")_run_in_process/g,
      to: 'WorkerSession$1route',
    },
    // A worker is idle once it waits for its next task.
    {
      file: /test_local\.py$/,
      from: 'os.kill(first := pool.apply(os.getpid), ',
      to: `first = pool.apply(os.getpid)
        while pool._inqueue._rlock.acquire(block=False): pool._inqueue._rlock.release()
        os.kill(first, `,
    },
    // The pool may now reap the process first.
    {
      file: /test_local\.py$/,
      from: 'os.waitid(',
      to: 'with __import__("contextlib").suppress(ChildProcessError): $&',
    },
    // An obstacle is now named only once the work is worth sending, which this work never is.
    { file: /test_local\.py$/, from: / +\[line\] = capsys.*\n.*\n/, to: '' },
    {
      file: /test_local\.py$/,
      from: /first, second, third = (.*\n.*first) and .* and /,
      to: 'first, third = $1 and ',
    },
    {
      file: /test_both_sides\.py$/,
      from: /(?<=def gate\(monkeypatch\):\n)[^]*?return opened/,
      to: '    __import__("eager_donors").ask_eagerly(monkeypatch.setattr, 6)',
    },
    {
      file: /test_both_sides\.py$/,
      from: '"repays_start", lambda *_: False',
      to: '"knows_pace", lambda *_: False',
    },
    // The first three calls now run here, and one of the others fails on donors.
    {
      file: /test_both_sides\.py$/,
      from: 'taken(notices) >= 2, notices',
      to: 'taken(notices), notices',
    },
    // Today's hooks wait for a donor's answers. Donors now get a worker's own state, and so may
    // help where 0.5.0 kept all calls here. The results must be the same.
    {
      file: /test_both_sides\.py$/,
      from: /(every_line|the_forks)\(manual/g,
      to: '$1(open_gateway',
    },
    {
      file: /test_both_sides\.py$/,
      from: /(?:assert "limit has changed.*| and not manual\.jobs)$/gm,
      to: '',
    },
    {
      file: /test_both_sides\.py$/,
      from: / +monkeypatch.setattr\(request, "_SEARCHED_CALLS_MAX".*\n([^]*?) +assert not taken.*/,
      to: '$1',
    },
    // Besides checking the results, the test counts the calls of a private function.
    {
      file: /test_both_sides\.py$/,
      from: /load = saved_call.*\n.*\n +(assert run\(\) == first).*/,
      to: '$1',
    },
    {
      file: /scripts\/random_steps\.py$/,
      from: /(?<=def mix_sides\(chance\):\n)[^]*?on_result = return_or_leave/,
      to: `    from lull._local.sender import Sender
    keep = Sender._keep
    Sender._keep = lambda *args: keep(*args[:-1], args[-1] if chance.random() < 0.8 else {"error": {}})
    __import__("eager_donors").ask_eagerly(setattr, 3, needs_warm_worker=False)`,
    },
  ],
};
