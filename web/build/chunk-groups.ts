// Groups shared modules into a few chunks. By default the bundler makes a chunk for each combination
// of importers, which costs dozens of requests before the first render.
import type { Rolldown } from 'vite';

/** The paths of the site's two HTML entry points. */
interface Entries {
  readonly main: string;
  readonly embed: string;
}

export function chunkGroups(entries: Entries): Rolldown.CodeSplittingGroup[] {
  let main: ReadonlySet<string> | undefined;
  let embed: ReadonlySet<string> | undefined;
  return [
    // The main page loads these anyway. They are split so that the embed does not load React.
    {
      name(id, context) {
        main ??= staticImportsOf(entries.main, context);
        embed ??= staticImportsOf(entries.embed, context);
        if (!main.has(id)) return null;
        return embed.has(id) ? 'core' : 'dashboard';
      },
      minShareCount: 2,
      includeDependenciesRecursively: false,
    },
    // Components that several of the lazily loaded pages use.
    {
      name: 'components',
      test: /[\\/]web[\\/]dashboard[\\/]/,
      minShareCount: 3,
      includeDependenciesRecursively: false,
    },
  ];
}

/** `entry` and every module that it imports statically, directly or not. */
function staticImportsOf(entry: string, context: Rolldown.ChunkingContext): ReadonlySet<string> {
  const found = new Set([entry]);
  for (const id of found)
    for (const imported of context.getModuleInfo(id)?.importedIds ?? []) found.add(imported);
  return found;
}
