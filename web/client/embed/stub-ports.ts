// Stub Machine and Sandbox ports for an embedded kernel, which never donates and learns nothing
// about the machine or its user.
import { failure } from '../../lib/outcome.ts';
import type { Machine, Sandbox } from '../../platform/ports.ts';

export const stubMachine: Machine = {
  cores: 1,
  memoryMiB: null,
  visible: () => true,
  watch: () => () => undefined,
};

export const noSandbox: Sandbox = {
  open: () => Promise.resolve(failure('refused', 'An embedded page cannot run job code.')),
  warm: () => undefined,
};
