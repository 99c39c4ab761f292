// Every option of an app: its type, its bounds, its description and its flag.
import * as v from 'valibot';
import { memoryMiBMax } from '../../protocol/limits.ts';
import { appMembersMax, callMsMax } from '../../protocol/app-schemas.ts';
import { filesByName, type SharedData } from './data.ts';
import { jobOptions, type JobSpec } from './job-spec.ts';
import type { LayerSpec } from './layer-spec.ts';
import {
  anything,
  boolean,
  date,
  integer,
  oneOf,
  parseNumber,
  secondsFlag,
  type OptionsOf,
} from './option.ts';

/** What the owner can change while the app runs. */
export interface AppSettings {
  readonly name?: string;
  /** How many donors keep a replica, 1 to 7. Default: 3. */
  readonly replicas?: number;
  /** The time limit of one call. Default: 10 000. */
  readonly callMs?: number;
  readonly memoryMiB?: number;
  /** What a JavaScript app gets as `task.args`. Everybody in the group can read it. */
  readonly args?: unknown;
  /**
   * Layers that intercept a compiled app's system calls, outermost first: `deny`, `map`, `module`
   * and `set`.
   */
  readonly layers?: readonly LayerSpec[];
  /** Default: 'invited', which admits only the owner and those named with `grant` and `allow`. */
  readonly access?: 'anybody' | 'invited';
}

/** Omitted options stay unchanged. */
export interface UpgradeOptions extends Pick<AppSettings, 'args' | 'layers'> {
  /** The programs of a command line, compiled for WASI, by name. */
  readonly programs?: Readonly<Record<string, SharedData>>;
  /** Files that the app may read. */
  readonly shared?: Readonly<Record<string, SharedData>>;
  /** Receives status messages during slow steps, such as preparing a program. */
  readonly onStatus?: (message: string) => void;
}

export interface HostOptions
  extends AppSettings, UpgradeOptions, Pick<JobSpec, 'timeZone' | 'locale'> {
  /** When it is deleted. Default: never, but after 14 days it is the first to go from a full store. */
  readonly expiresAt?: Date;
}

export interface RestartOptions {
  /** If no keeper is online, continue from the last snapshot and lose all later calls. */
  readonly fromSnapshot?: boolean;
  /** Return to the most complete log of this history, which an earlier restart replaced. */
  readonly history?: number;
}

export const appSettings = {
  name: {
    schema: v.string(),
    expected: 'a string',
    description: 'The display name.',
    flag: { usage: '--name <name>' },
  },
  replicas: {
    ...integer(1, appMembersMax),
    description: 'The number of replicas. Default: 3.',
    flag: { usage: '--replicas <n>', parse: parseNumber },
  },
  callMs: {
    ...integer(1, callMsMax),
    description: 'The time limit of one call, in milliseconds.',
    flag: secondsFlag('call-seconds', callMsMax, 'The time limit of one call. Default: 10.'),
  },
  memoryMiB: {
    ...integer(1, memoryMiBMax),
    description: 'How large a WebAssembly memory may grow.',
    flag: { usage: '--memory <MiB>', parse: parseNumber },
  },
  args: { ...anything, description: 'task.args for every call.' },
  layers: jobOptions.layers,
  access: {
    ...oneOf(['anybody', 'invited']),
    description:
      'Who may call the app: "anybody" in the network, or only its owner and those "invited". Default: "invited".',
    flag: { usage: '--access <who>' },
  },
} as const satisfies OptionsOf<AppSettings>;

export const upgradeOptions = {
  args: appSettings.args,
  layers: appSettings.layers,
  programs: {
    ...filesByName,
    description: 'The WebAssembly programs that a command line calls, by name.',
  },
  shared: { ...filesByName, description: 'Files that the app may read, by path.' },
} as const satisfies OptionsOf<Omit<UpgradeOptions, 'onStatus'>>;

export const hostOptions = {
  ...appSettings,
  ...upgradeOptions,
  timeZone: jobOptions.timeZone,
  locale: jobOptions.locale,
  expiresAt: {
    ...date,
    description:
      'When the app and its state are deleted. Default: never, but after 14 days it is the first to go from a full store.',
  },
} as const satisfies OptionsOf<Omit<HostOptions, 'onStatus'>>;

export const restartOptions = {
  fromSnapshot: {
    ...boolean,
    description:
      'If no keeper is online, continue from the last snapshot and lose all later calls.',
    flag: { usage: '--from-snapshot', parse: () => true },
  },
  history: {
    ...integer(1, 2 ** 31),
    description: 'Return to the best log of this history, which an earlier restart replaced.',
    flag: { usage: '--history <n>', parse: parseNumber },
  },
} as const satisfies OptionsOf<RestartOptions>;
