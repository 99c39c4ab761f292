// Edits that fit old Python tests to today's harness and private names.
import type { Adaptations } from './adaptation.ts';

export const forPython: Adaptations = {
  '0.2.0': [
    // The layout of a job's generated code has changed.
    {
      file: /test_values\.py$/,
      from: 'assert "REVISION" not in network.jobs[0]["code"]',
      to: 'pass',
    },
  ],
  'wire 4': [
    // The stand-in delivered the second call's result only after the first had failed.
    {
      file: /test_call_files\.py$/,
      from: 'results = deliver_effects(manual, pool, {"missing": ["run.ini"]}, {})',
      to: `results = deliver_effects(manual, pool, {"missing": ["run.ini"]})
        results.append(pool.apply_async(abs, [0]))
        results[0].wait()
        manual.deliver(sent(manual, 2), encoded(1, 0))`,
    },
  ],
  'wire 10': [
    // Besides checking the script's output, the test counts the jobs that were needed.
    { file: /test_drop_in\.py$/, from: 'assert len(open_gateway.jobs) == 3', to: 'pass' },
    // The tests detect the end of the job by a state in the kernel's private record.
    {
      file: /test_reconnection\.py$/,
      from: /(manual\.jobs\[0\]|job)\.release\.get\("state"\) == "discarded"/g,
      to: 'lull.job($1.id).status()["state"] == "cancelled"',
    },
  ],
  '0.4.0': [
    // The build's script has moved.
    { file: /test_gateway\.py$/, from: "'./amalgamate.ts'", to: "'../dev/build/amalgamate.ts'" },
    // The real wheels have replaced a donor in CPython.
    { file: /test_drop_in\.py$/, from: 'from conftest import desktop\n', to: '\n' },
    {
      file: /test_drop_in\.py$/,
      from: /open_gateway\):\n( +)open_gateway.donor = desktop/,
      to: 'scientific_gateway):\n$1pass',
    },
    // Stand-ins for the gateway had another interface.
    {
      file: /test_packages\.py$/,
      from: 'wheel["name"]: wheel["data"]',
      to: 'wheel.name: wheel.bytes()',
    },
    { file: /test_item_files\.py$/, from: / +for module in \(lull, lull._job\):\n.*/, to: '\n' },
    {
      file: /test_unpickle\.py$/,
      from: /manual.network = (.*)/g,
      to: 'manual.call("setNetwork", $1)',
    },
    {
      file: /test_unpickle\.py$/,
      from: 'main, open_gateway.network = script(SCRIPT), "digest"',
      to: 'main = script(SCRIPT); open_gateway.call("setNetwork", "digest")',
    },
    {
      file: /test_calls\.py$/,
      from: '[len(batch) for batch in job.batches]',
      to: 'job.batches',
    },
    { file: /test_calls\.py$/, from: 'job.batches[1][0]', to: 'job.items[1]' },
    // The stand-in delivered results in order, and cut the connection at a None.
    {
      file: /test_call_files\.py$/,
      from: 'deliver_effects(manual, pool, write, write)[1].get()',
      to: '[result.get() for result in deliver_effects(manual, pool, write, write)]',
    },
    { file: /test_calls\.py$/, from: 'manual.deliver(job, None, ', to: 'manual.deliver(job, ' },
    // These tests are listed as exceptions. They would wait for ever for something that only the
    // stand-in could do.
    {
      file: /test_(calls|progress)\.py$/,
      from: /^def test_\w+\(.*\):\n(?=(?: .*\n)*? +(?:manual.refusal|open_gateway.reason) = )/gm,
      to: '$&    raise NotImplementedError\n',
    },
    // A job's generated code now goes on after its data.
    {
      file: /test_functions\.py$/,
      from: `rpartition('data="""')[2])`,
      to: `rpartition('data="""')[2].partition('"')[0])`,
    },
    // These tests compare the scripts' output, but also allowed only their own release's notices.
    {
      file: /test_drop_in\.py$/,
      from: /\(changed.stdout, \S+\) == \(expected, \S+\)/,
      to: 'changed.stdout == expected',
    },
    // Whether this warning appears depends on the modules that earlier tests have loaded.
    {
      file: /test_process_state\.py$/,
      from: 'def test_library_settings_are_repeated_or_reported',
      to: '@pytest.mark.filterwarnings("ignore:.*the change to csv.field_size_limit")\n$&',
    },
    // Private state of the cross-check has moved.
    {
      file: /test_sample_check\.py$/,
      from: /sample_checks\.clear/g,
      to: 'sample_check._check_histories.clear',
    },
    { file: /test_sample_check\.py$/, from: 'lull._checking.recomputation,', to: 'sample_check,' },

    // Private names and their arguments have changed.
    {
      file: /test_packages\.py$/,
      from: '"_packages_providing", lambda module: []',
      to: '"package_named", lambda name: None',
    },
    {
      file: /test_output_journal\.py$/,
      from: /JobOutputs\((\{.*?\})\)/g,
      to: 'JobOutputs(FileSession(FileRules($1)))',
    },
    {
      file: /test_output_journal\.py$/,
      from: /$/,
      to: 'from lull._files.file_session import FileSession\nfrom lull._options.file_rules import FileRules\n',
    },
    {
      file: /test_inert_decoding\.py$/,
      from: '.outcome(line, "call", None)',
      to: '.outcome("", line, "call", None)[2:]',
    },
    // The imitations of Node and of `sys` lack what the client now reads.
    { file: /test_gateway\.py$/, from: 'echo "lull: $0 ran', to: 'echo v24.0.0; $&' },
    {
      file: /test_gateway\.py$/,
      from: 'platform="win32", modules=sys.modules',
      to: '$&, executable=sys.executable',
    },
    {
      file: /test_gateway\.py$/,
      from: / +monkeypatch.setattr\(subprocess, "CREATE_NEW_PROCESS_GROUP"/,
      to: '    monkeypatch.setattr(lull, "_runtime_version", lambda _: (24, 0))\n$&',
    },
    // The imitation of a donor does not report its reads, as real donors do.
    {
      file: /test_resume\.py$/,
      from: /(def test_a_call_with_a_changed_input_in_its_outputs[^]*?True\)\])\}/,
      to: '$1, "uses": ["", "read:out/input"]}',
    },
    // Only the real gateway still has this route.
    {
      file: /test_gateway_contract\.py$/,
      from: 'assert gateway.request("GET", "/python-packages/absent")',
      to: 'assert __import__("os").environ["LULL_GATEWAY"] == "stub" or gateway.request("GET", "/python-packages/absent")',
    },
    // The test's item now reaches a donor, which needs NumPy for it.
    {
      file: /test_library_objects\.py$/,
      from: 'with_its_class_and_the_remedy(network)',
      to: 'with_its_class_and_the_remedy(scientific)',
    },
    // Besides checking the error, the test asserts that no job exists. A job now finds out whether
    // the value is used.
    {
      file: /test_functions\.py$/,
      from: /(def test_refusals_name_the_cause[^]*?)assert network\.jobs == \[\]/,
      to: '$1pass',
    },
  ],
};
