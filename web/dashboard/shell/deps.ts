// The dependencies that pages get through React context, and the hooks that most pages use.
import { createContext, useContext, useEffect, useState } from 'react';
import { useStore } from 'zustand';
import type { JobSelection, JobSummary } from '../../protocol/contracts/ledger.ts';
import type { pythonPackages } from '../../client/sdk/runtimes/python-packages.ts';
import type { PartialReducer } from '../../client/sdk/jobs/partial-reduce.ts';
import type { BundleScript } from '../../client/bundler/page/script-bundle.ts';
import type { Lull } from '../../client/api/types.ts';
import type { summarizeTable } from '../../data/text/table/summary.ts';
import type { ObjectSource } from '../sources/object-source.ts';
import type { DonorSource } from '../sources/donor-source.ts';
import type { ResultHealthSource } from '../sources/result-health.ts';
import type { NetworkSource } from '../sources/network-source.ts';
import type { TrialSource } from '../sources/trial-source.ts';
import type { OpenOperator } from '../sources/operator-session.ts';
import type { ProfileSource } from '../sources/profile-source.ts';
import type { DashboardSnapshot, SnapshotStore } from '../snapshot-store.ts';
import type { TimelineSource } from '../sources/timeline-source.ts';
import type { TeamSource } from '../sources/team-source.ts';
import type { WasmSource } from '../sources/wasm-source.ts';
import { inPageTerms } from '../formatting/page-terms.ts';

/** The user's display name; '' if they use the generated two-word name. */
export interface NameSource {
  /** Each network has its own name. The default is the current network. */
  own(network?: string): string;
  /** Throws a message for the user. */
  choose(text: string, network?: string): void;
}

/** The state of the browser's persistent storage permission. */
export type PersistenceState =
  /** The browser has no API for it. */
  | 'unknown'
  | 'not-asked'
  | 'refused'
  /** Granted: only the user can clear the data. */
  | 'kept';

/** The browser's persistent storage permission. Request it during a user gesture. */
export interface StoragePersistence {
  state(): PersistenceState;
  subscribe(listener: () => void): () => void;
  ask(again?: boolean): Promise<void>;
}

export interface DashboardDeps {
  readonly lull: Lull;
  readonly snapshots: SnapshotStore;
  readonly objects: ObjectSource;
  readonly durable: StoragePersistence;
  readonly donor: DonorSource;
  readonly keeping: ResultHealthSource;
  readonly timelines: TimelineSource;
  readonly loadHistory: (selection: JobSelection) => Promise<void>;
  readonly trials: TrialSource;
  readonly reducer: PartialReducer;
  /** What a Python script needs, and what is missing. */
  readonly packages: typeof pythonPackages;
  /** Bundles JavaScript with its imports, in a Worker. */
  readonly bundler: BundleScript;
  /** In a Worker. */
  readonly summarizeTable: typeof summarizeTable;
  readonly network: NetworkSource;
  readonly profile: ProfileSource;
  /** Whether the site's operator has replaced the link with this key. */
  readonly isInviteReplaced: (networkKey: string) => Promise<boolean>;
  /** The present address of the site's tunnel; null if it has none. */
  readonly tunnelOrigin: () => Promise<string | null>;
  readonly openOperator: OpenOperator;
  readonly name: NameSource;
  readonly team: TeamSource;
  readonly chooseRelayOnly: (on: boolean) => void;
  /** Lets a visitor's tab connect directly, as donating or submitting would. */
  readonly takePart: () => void;
  /** Only in WebKit. */
  readonly wasm?: WasmSource | undefined;
}

export const DepsContext = createContext<DashboardDeps | null>(null);

export function useDeps(): DashboardDeps {
  const deps = useContext(DepsContext);
  if (deps === null) throw new Error('useDeps() was called outside mountDashboard().');
  return deps;
}

/**
 * Subscribes to part of the snapshot. `select` must return a stable value, such as a field, a
 * number or a string.
 */
export const useSnapshot = <T>(select: (snapshot: DashboardSnapshot) => T): T =>
  useStore(useDeps().snapshots, select);

export const useJobSummary = (id: string | null): JobSummary | undefined =>
  useSnapshot(({ jobs }) => jobs?.find((job) => job.id === id));

/** performance.now(), updated every `everyMs` while `on` and the page is visible. */
export function useNow(everyMs: number, on = true): number {
  const [now, setNow] = useState(() => performance.now());
  useEffect(() => {
    if (!on) return;
    const timer = setInterval(() => {
      if (!document.hidden) setNow(performance.now());
    }, everyMs);
    return () => clearInterval(timer);
  }, [everyMs, on]);
  return now;
}

/** Runs an async command, and tracks whether it is in progress and its error message. */
export function useCommand(): {
  run: (command: () => Promise<unknown>) => void;
  busy: boolean;
  error: string;
} {
  const [busy, setBusy] = useState(false);
  const [error, setError] = useState('');
  const run = (command: () => Promise<unknown>) => {
    setBusy(true);
    setError('');
    command()
      .catch((error: unknown) => setError(userMessageOf(error)))
      .finally(() => setBusy(false));
  };
  return { run, busy, error };
}

export const userMessageOf = (error: unknown): string =>
  inPageTerms(error instanceof Error && error.message !== '' ? error.message : String(error));
