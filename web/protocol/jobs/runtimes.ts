/** The runtimes that a job's code can target. Each has an engine in `worker/engines`. */
export const runtimes = ['js', 'python', 'wasi'] as const;
export type Runtime = (typeof runtimes)[number];

export const defaultRuntime = 'js' satisfies Runtime;

/** What the executor and the sandbox need to know. The API's side is in `web/client/api/runtimes.ts`. */
interface RuntimeTraits {
  /** Its code cannot reach the Worker's realm, and loading runs none of it. */
  readonly isolated: boolean;
  /** Its code can wait for a shared file, so none has to be fetched before it starts. */
  readonly readsOnDemand: boolean;
  /** Its engine is slow to start, and can be rewound for another job. */
  readonly startsSlowly: boolean;
}

const traits: Readonly<Record<Runtime, RuntimeTraits>> = {
  js: { isolated: false, readsOnDemand: true, startsSlowly: false },
  python: { isolated: false, readsOnDemand: false, startsSlowly: true },
  wasi: { isolated: true, readsOnDemand: false, startsSlowly: false },
};

/** False for a name that is not listed: a test's site has engines of its own. */
export const hasTrait = (runtime: Runtime, trait: keyof RuntimeTraits): boolean =>
  runtime in traits && traits[runtime][trait];

/** Whether its sandbox stays open while other jobs run. */
export const staysWarm = ({ runtime }: { readonly runtime: Runtime }): boolean =>
  hasTrait(runtime, 'startsSlowly');

/**
 * A layer module is JavaScript in the Worker's realm, so with one a compiled program is trusted no
 * more than JavaScript.
 */
export const isIsolated = ({
  runtime,
  modules = [],
}: {
  readonly runtime: Runtime;
  readonly modules?: readonly string[];
}): boolean => hasTrait(runtime, 'isolated') && modules.length === 0;
