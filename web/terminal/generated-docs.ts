// The files that are generated from definitions. Their test compares and writes them.
import { settingHelp } from '../../signaling/setting-names.ts';
import { routes } from './gateway/routes.ts';
import { entry } from './markdown.ts';
import { pythonTables, pythonVersion } from './python-tables.ts';

const page = (title: string, source: string, ...blocks: string[]) =>
  `${[`# ${title}`, `<!-- Generated from ${source}. -->`, ...blocks].join('\n\n')}\n`;

export const generatedPages: Readonly<Record<string, () => string>> = {
  'web/python/lull/_options/generated.py': pythonTables,
  'web/python/lull/_base/version.py': pythonVersion,
  'docs/reference/routes.md': () =>
    page(
      'HTTP routes',
      'web/terminal/gateway/routes.ts',
      "The [gateway's](http.md) `/openapi.json` has their parameters and schemas.",
      routes
        .map(({ method, path, summary }) => entry(`${method.toUpperCase()} ${path}`, `${summary}.`))
        .join('\n'),
    ),
  'docs/operating/settings.md': () =>
    page(
      'Settings',
      'signaling/setting-names.ts',
      "The server's settings are environment variables. [`--public`](deploying.md#on-the-internet) changes some defaults.",
      Object.entries(settingHelp)
        .map(([name, help]) => entry(name, help))
        .join('\n'),
    ),
};
