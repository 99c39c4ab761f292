// The minimum tab version that can read a job's manifest, and so coordinate it. Tabs before version
// 3 take no part in sharding at all.
import * as v from 'valibot';
import type { JobManifest } from './job-manifest.ts';
import { preloadedModulesOf } from './validate-layer-modules.ts';

export const tabVersionSchema = v.picklist([3, 4]);
export type TabVersion = v.InferOutput<typeof tabVersionSchema>;

export const tabVersionFor = (manifest: JobManifest): TabVersion =>
  manifest.v > 3 || preloadedModulesOf(manifest).length > 0 ? 4 : 3;
