import { useCallback } from 'react';
import type { Job } from '../../client/api/types.ts';
import { bundleSourceOf } from '../../data/text/code/bundle-source.ts';
import { useLoaded } from '../shell/use-loaded.ts';

type StackMapper = (stack: string) => string;

const unchanged: StackMapper = (stack) => stack;

async function loadMapper(job: Job): Promise<StackMapper> {
  const source = bundleSourceOf((await job.source()).code);
  if (source === undefined) return unchanged;
  const { mapStack } = await import('../../client/bundler/source-map.ts');
  const map = { sources: source.files.map(({ path }) => path), mappings: source.mappings };
  return (stack) => mapStack(stack, map);
}

/**
 * Returns a function that names the user's files and lines in a bundle's stack traces. The code is
 * fetched only if the job `hasFailures`, and traces stay as they are until it has arrived.
 */
export function useStackMapper(job: Job, hasFailures: boolean): StackMapper {
  const load = useCallback(
    async () => (hasFailures ? loadMapper(job) : unchanged),
    [job, hasFailures],
  );
  return useLoaded(load).value ?? unchanged;
}
