// Edits that fit old tests to today's harness. Each saves tests of a program's behaviour from
// becoming exceptions, and none may change a program or its expected result.

interface Adaptation {
  readonly file: RegExp;
  readonly from: string | RegExp;
  readonly to: string;
}

const adaptations: readonly Adaptation[] = [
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
  // These compare the scripts' output, and also wanted no other notices than their release's.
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
];

export const adapted = (source: string, path: string): string =>
  adaptations.reduce(
    (text, { file, from, to }) => (file.test(path) ? text.replace(from, to) : text),
    source,
  );
