// Finds the files of installed packages that a module would load from a CDN. Nothing is downloaded.
import { host } from './host.ts';
import { join, pathFrom } from './paths.ts';
import { badInput } from '../sdk/errors.ts';
import { packageOf, readText } from './packages.ts';
import { nodesOf, stringOf, type AnyNode } from './syntax.ts';

export const cdnHosts = /\/\/(?:(?:cdn|fastly)\.jsdelivr\.net\/npm|unpkg\.com)\//;
const cdnAddress = new RegExp(
  `${cdnHosts.source}(?<name>(?:@\\w[\\w.-]*/)?\\w[\\w.-]*)?(?:@v?(?<version>[^/]*))?(?:/(?<path>[^?#]*))?`,
);
/** Stands for an expression in a template. */
const hole = '\0';

export interface CdnFile {
  readonly file: string;
  readonly size: number;
  /** Text that is in the bundle if the code that names the file is. */
  readonly mention: string;
}

/**
 * An address is often put together at run time. So if a module names a package on a CDN, each of
 * its strings that ends like exactly one program file of the package names that file.
 */
export async function cdnFilesOf(program: AnyNode, module: string): Promise<CdnFile[]> {
  const strings = new Set<string>();
  for (const [node] of nodesOf(program)) {
    const text =
      node.type === 'TemplateLiteral'
        ? node.quasis.map(({ value }) => value.cooked).join(hole)
        : stringOf(node);
    if (text !== undefined && text.length < 300) strings.add(text);
  }
  const found: Omit<CdnFile, 'size'>[] = [];
  for (const text of strings) {
    const { groups } = cdnAddress.exec(text) ?? {};
    if (groups === undefined) continue;
    const { name = packageOf(module)?.name, version, path } = groups;
    const wanted = /^[\d.]+$/.exec(version ?? '')?.[0];
    const folder = name && (await host.files.findPackage(name, module, wanted));
    if (!folder) continue;
    const paths = (await host.files.list(folder)).map((file) => `/${pathFrom(folder, file)}`);
    if (paths.includes(`/${path}`)) {
      if (wanted && packageOf(module) === undefined) await checkVersion(name, wanted, folder);
      found.push({ file: join(folder, path!), mention: path! });
    } else
      for (const named of programFilesNamed(strings, paths, path))
        found.push({ file: join(folder, named.path), mention: named.mention });
  }
  const others = found.filter(({ file }) => file !== module);
  return Promise.all(
    others.map(async (one) => ({ ...one, size: (await host.files.stat(one.file))!.size })),
  );
}

/** `start`: the path that the address already has. */
function* programFilesNamed(strings: ReadonlySet<string>, all: readonly string[], start = '') {
  const paths = all.filter((path) => path.startsWith(`/${start.split(hole)[0]}`));
  for (const text of strings) {
    if (!/\.(?:wasm|data|m?js)$/.test(text)) continue;
    // What follows the first expression, or the version.
    const pieces = text.replace(/^.*@[^/]*|^\0/, '').split(hole);
    const mention = pieces.toSorted((a, b) => b.length - a.length)[0]!;
    // One more expression may stand for any of the module's strings.
    const endings = pieces.length === 2 ? [...strings].map((one) => pieces.join(one)) : pieces;
    for (const ending of pieces.length > 2 || !/\w.*\./.test(pieces.join('')) ? [] : endings) {
      const [path, ...others] = paths.filter((one) => one.endsWith(ending.replace(/^\.?\/?/, '/')));
      if (path !== undefined && others.length === 0) yield { path, mention };
    }
  }
}

async function checkVersion(name: string, wanted: string, folder: string) {
  const manifest = await readText(join(folder, 'package.json'));
  const { version } = JSON.parse(manifest) as { version: string };
  if (!`${version}.`.startsWith(`${wanted}.`))
    throw badInput(
      `The code loads ${name}@${wanted} from a CDN, but ${version} is installed: ${host.howToInstall(`${name}@${wanted}`)}`,
    );
}
