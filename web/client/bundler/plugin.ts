// The part of Rollup's plugin interface that both engines implement.

export interface ResolveOptions {
  readonly kind?: ImportKind;
}

export type ImportKind =
  | 'import-statement'
  | 'dynamic-import'
  | 'require-call'
  | 'import-rule'
  | 'url-token'
  | 'new-url'
  | 'hot-accept';

export interface Resolution {
  readonly id: string;
  readonly external: boolean | 'absolute' | 'relative';
}

export interface PluginContext {
  /** Asks the other plugins, and then the engine. Gives null if there is no such module. */
  resolve(source: string, importer?: string, options?: ResolveOptions): Promise<Resolution | null>;
}

export interface ModuleSource {
  readonly code: string;
  /** The default follows from the id's extension. */
  readonly moduleType?: string;
}

type Answer<T> = T | null | undefined | Promise<T | null | undefined>;

/** The first plugin that answers resolves or loads a module. All of them transform it, in order. */
export interface Plugin {
  readonly name: string;
  resolveId?(
    this: PluginContext,
    source: string,
    importer: string | undefined,
    options: ResolveOptions,
  ): Answer<string | Resolution>;
  load?(this: PluginContext, id: string): Answer<string | ModuleSource>;
  /** It must move no line, because it gives no source map. */
  transform?(this: PluginContext, code: string, id: string): Answer<{ code: string; map: null }>;
}
