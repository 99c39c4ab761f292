import type { ReleaseName } from '../../harness/past-releases.ts';

export interface Adaptation {
  readonly file: RegExp;
  readonly from: string | RegExp;
  readonly to: string;
}

/** An edit applies to the release under which it is listed, and to all earlier ones. */
export type Adaptations = Partial<Record<ReleaseName, readonly Adaptation[]>>;
