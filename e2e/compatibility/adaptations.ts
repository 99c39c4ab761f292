// Edits that fit old tests to today's harness. Each saves tests of a program's behaviour from
// becoming exceptions, and none may change a program or its expected result.
import { releases, type ReleaseName } from '../harness/past-releases.ts';

interface Adaptation {
  readonly file: RegExp;
  readonly from: string | RegExp;
  readonly to: string;
}

const forTypeScript: readonly Adaptation[] = [
  // Its own imitation of the sandbox has become a part of the harness.
  {
    file: /terminal\/bundler\/asset-collector\.test\.ts$/,
    from: /^const inSandbox = [^]*?^\}$/m,
    to: "import { bundle } from '../../client/node/bundler/testing/bundle-project.ts';",
  },
  // Stand-ins for jobs, clocks and the terminal had other interfaces.
  {
    file: /job-runner\.test\.ts$/,
    from: 'stdout: { isTerminal: false,',
    to: '$& isDelivered: async () => true,',
  },
  {
    file: /job-runner\.test\.ts$/,
    from: /(test\('(?:Ctrl-C warns|results are written during)[^]*?fakeNet\(trickle, \{)/g,
    to: '$1 peek: async (from, max) => [0, 1, 2].slice(from, from + max).map((n) => valueAt(n, 1)),',
  },
  {
    file: /formatted-result-stream\.test\.ts$/,
    from: 'async *[Symbol.asyncIterator]()',
    to: 'async *stream()',
  },
  {
    file: /load-program\.test\.ts$/,
    from: /\{\n +PATH: .*\n +\}/,
    to: '{ env: $&, stderr: process.stderr }',
  },
  {
    file: /wrap\.test\.ts$/,
    from: /(class Jobs [^]*?)wrap\(this\.map, .*\(\) => this\.now, fn\)([^]*?class OpenJob \{)/,
    to: `import * as preflight from '../../client/sdk/functions/preflight.ts';
      $1wrap(this.map, new preflight.Preflight(), { wall: () => this.now, after: () => () => {} }, fn)
      $2 async release() {}`,
  },
  // The stand-in's values() hid its failed item, for which a real job gave a fault then too.
  {
    file: /gateway\/server\.test\.ts$/,
    from: /(a mandatory header block is refused.*\n)( +const block[^]*?toBe\(200\);)/,
    to: '$1results = [0, 1, 2].map((index) => ({ ...complete[0], index })); $2 results = complete;',
  },
  // It reads a page of the manual, which has moved.
  { file: /dry-run\.test\.ts$/, from: /\bcli\.md/g, to: 'changelog.md' },
  // Private names have changed.
  { file: /item-source\.test\.ts$/, from: /given(?=: )|(?<=batch\.)given/g, to: 'inputs' },
  { file: /formatted-result-stream\.test\.ts$/, from: 'output.pieces', to: 'output.chunks' },
  { file: /store-nodes\.test\.ts$/, from: /noStorageReason/g, to: 'noStorageMessage' },
  {
    file: /audit\.test\.ts$/,
    from: /^import \{ auditReason, auditRunningReason \}.*/m,
    to: `const auditReason = "The results are waiting for their audit, which runs only on the submitter's own machine: in a donating tab, or in the Chromium that the terminal, Node and Python start for it.";
      const auditRunningReason = "The audit is running: the submitter's machine is recomputing a sample of the results.";`,
  },
];

const forPython: readonly Adaptation[] = [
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
  // These are exceptions. They would wait for ever for what only the stand-in could do.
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
  // The warning's wording has changed.
  { file: /test_functions\.py$/, from: 'match="listdir"', to: 'match="listed d/"' },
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

/** An edit applies to the release under which it stands, and to all earlier ones. */
const upTo: Partial<Record<ReleaseName, readonly Adaptation[]>> = {
  '0.4.0': [...forTypeScript, ...forPython],
};

function adaptationsFor(commit: string): Adaptation[] {
  const names = Object.keys(releases) as ReleaseName[];
  return names
    .slice(names.findIndex((name) => releases[name] === commit))
    .flatMap((name) => upTo[name] ?? []);
}

export const adapted = (source: string, path: string, commit: string): string =>
  adaptationsFor(commit).reduce(
    (text, { file, from, to }) => (file.test(path) ? text.replace(from, to) : text),
    source,
  );
