// `node:os`, the same on every donor.
export default {
  EOL: '\n',
  endianness: () => 'LE',
  platform: () => 'browser',
  type: () => 'Browser',
  release: () => '',
  tmpdir: () => '/tmp',
  homedir: () => '/',
  availableParallelism: () => 1,
  cpus: () => [{}],
};
