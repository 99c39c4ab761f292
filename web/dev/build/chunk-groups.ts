// Groups shared modules into a few chunks. By default the bundler makes a chunk for each
// combination of importers, which costs dozens of requests before the first render.
import { fileURLToPath } from 'node:url';
import { normalizePath, type Rolldown } from 'vite';

/** The paths of the site's two HTML entry points. */
interface Entries {
  readonly main: string;
  readonly embed: string;
}

const source = (path: string) => fileURLToPath(new URL(`../../${path}`, import.meta.url));

export function chunkGroups(entries: Entries): Rolldown.CodeSplittingGroup[] {
  const [isInMain, isInEmbed] = [importedBy(entries.main), importedBy(entries.embed)];
  const isInKernel = importedBy(source('adapters/kernel-starter.ts'));
  const isInDonatePage = importedBy(source('dashboard/donate/donate-page.tsx'));
  const groups: Rolldown.CodeSplittingGroup[] = [
    // The main page loads these anyway. They are split so that the embed does not load React.
    {
      name(id, context) {
        if (!isInMain(id, context)) return null;
        return isInEmbed(id, context) ? 'core' : 'dashboard';
      },
      minShareCount: 2,
    },
    // Every visitor loads these two next.
    {
      name(id, context) {
        if (isInMain(id, context)) return null;
        if (isInKernel(id, context)) return 'kernel';
        // The Donate page's chunk imports the main entry, which the embed must not run.
        return isInDonatePage(id, context) && !isInEmbed(id, context) ? 'donate' : null;
      },
    },
    // Components that several of the other pages use. The editor's would bring CodeMirror.
    {
      name: 'components',
      test: /[\\/]web[\\/]dashboard[\\/](?!samples|new-job[\\/]editor)/,
      minShareCount: 2,
    },
  ];
  return groups.map((group) => ({ ...group, includeDependenciesRecursively: false }));
}

/** A test for `entry` and every module that it imports statically, directly or not. */
function importedBy(entry: string): (id: string, context: Rolldown.ChunkingContext) => boolean {
  let found: Set<string> | undefined;
  return (id, context) => {
    if (found === undefined) {
      // Vite's ids have forward slashes on Windows too.
      found = new Set([normalizePath(entry)]);
      for (const importer of found)
        for (const imported of context.getModuleInfo(importer)?.importedIds ?? [])
          found.add(imported);
    }
    return found.has(id);
  };
}

/** The bundler's chunks start like its Worker, so that the service worker can leave them out. */
export const workerChunkName = ({ moduleIds }: Rolldown.PreRenderedChunk): string =>
  moduleIds.some((id) => /shim-packages|client.bundler/.test(id))
    ? 'assets/bundler-worker-[name]-[hash].js'
    : 'assets/[name]-[hash].js';
