// Takes the texts and functions that a job does not use out of its Python files, because donors can
// read them. Donors run these files, so only definitions without side effects can go.
import {
  importsIn,
  isAssignment,
  namesBoundBy,
  parsePython,
  textOf,
  type Statement,
} from '../../data/text/code/python-statements.ts';
import { contentOf, type Token } from '../../data/text/code/python-tokens.ts';

export interface PythonFile {
  /** Relative to the job, such as `lib/load.py`. */
  readonly path: string;
  readonly text: string;
}

/** Donors, Python itself or a library may use these without any code of the job naming them. */
const implicitName =
  /^(?:run|reduce|_\w+_|_lull_\w+|keys|items|read(?:line|into)?|write|flush|close|seek|tell|shape|dtype|r?mat(?:vec|mat)|rvs|\w*(?:fit|predict|transform|score|split)\w*|decision_function|[gs]et_params|get_feature_names_out|classes_|filter|conjugate|sqrt)$/;
/** These reach the members of any class, but a module's variables only if it is passed around. */
const lookupInObject =
  /(?<![\w.])(?:vars|dir)\((?!\))|\b(?:get|has|set)attr\((?![\w.]+,["']\w+["'][,)])|\b(?:self\.__dict__|getmembers|attrgetter|methodcaller)\b/;
/** These reach the variables of their own file. PLY finds a grammar among those of its caller. */
const lookupInFile =
  /(?<![\w.])(?:(?:globals|locals|eval|exec)\(|(?:vars|dir)\(\))|\b(?:from|import) ply\b/;
const lookupInAnyModule =
  /\b(?:(?<!\bself\.)__dict__|__getattribute__|__import__|import_module|sys\.modules)\b/;
/** The body of a `try` is missing, because it may be there to raise an error. */
const branch = /^(?:if|elif|else|except)$/;
const plainDecorator =
  /^@(?:\w+\.)?(?:(?:cached_)?property|(?:class|static)method|(?:lru_)?cache)\b/;
/** These call no method of a subclass that `implicitName` lacks. */
const plainBase = /^(?:object|abc|ABC|Exception|BaseEstimator|\w+Mixin)$/;

/**
 * Returns the text of each file without what no code can reach. No line moves. Code that finds
 * modules by computed names may reach anything, so then only the main blocks are removed.
 */
export function withoutUnused(files: readonly PythonFile[]): string[] {
  const parsed = files.map(({ text }) => parsePython(text));
  const statements = parsed.flat();
  const optional = optionalDefinitions(statements);
  const used = new Set<string>();
  const isUnused = (one: Statement) =>
    isMainBlock(one) || (optional.has(one) && !used.has(optional.get(one)!));
  const isLive = (one: Statement) => ![one, ...one.parents].some(isUnused);
  const matching = (lookup: RegExp) => (file: readonly Statement[]) =>
    file.filter((one) => lookup.test(spaced(one)));
  const inObjects = matching(lookupInObject)(statements);
  const inAnyModule = matching(lookupInAnyModule)(statements);
  const inFiles = parsed.map(matching(lookupInFile));
  for (let size = -1; size < used.size;) {
    size = used.size;
    const live = statements.filter(isLive);
    const passed = namesPassedAround(live);
    const whole = parsed.filter(
      (_, at) => passed.has(moduleNameOf(files[at]!.path)) || inFiles[at]!.some(isLive),
    );
    for (const name of [...live.flatMap(namesIn), ...whole.flat().flatMap(namesBoundBy)])
      used.add(name);
    // A file that is reachable as a whole passes on all that its wildcard imports bind.
    const reachesAll = inAnyModule.some(isLive) || whole.flat().flatMap(namesBoundBy).includes('*');
    const reachesMembers = [...inObjects, ...inFiles.flat()].some(isLive);
    for (const [one, name] of optional)
      if (reachesAll || (reachesMembers && isMember(one))) used.add(name);
  }

  const unusedNames = new Set([...optional.values()].filter((name) => !used.has(name)));
  return files.map(({ text }, at) => {
    const outermost = parsed[at]!.filter((one) => isUnused(one) && one.parents.every(isLive));
    return outermost.reduceRight((edited, one) => {
      const body = parsed[at]!.filter((inner) => inner === one || inner.parents.includes(one));
      const name = optional.get(one);
      // A method that has nothing to hide stays, in case a library calls it.
      const hides =
        body.some((inner) => !isDocstring(inner) && inner.tokens.some(isString)) ||
        body.flatMap(namesIn).some((other) => other !== name && unusedNames.has(other));
      if (!hides) return edited;
      const [from, to] = [one.tokens[0]!.from, body.at(-1)!.tokens.at(-1)!.to];
      const lineEnds = text.slice(from, to).replaceAll(/[^\n]+/g, '');
      return edited.slice(0, from) + stubOf(one, name, lineEnds) + edited.slice(to);
    }, text);
  });
}

/** Comments do nothing, and may hold anything. */
export function withoutComments(text: string): string {
  const tokens = parsePython(text).flatMap((one) => one.tokens);
  const gaps = [0, ...tokens.map(({ to }) => to)].map((from, at) =>
    text.slice(from, tokens[at]?.from).replaceAll(/[ \t]*#[^\r\n]*/g, ''),
  );
  return gaps.map((gap, at) => gap + (tokens[at]?.text ?? '')).join('');
}

/** The definitions that matter only if code names them, each with its name. */
function optionalDefinitions(statements: readonly Statement[]): Map<Statement, string> {
  const classes = statements.filter(({ keyword }) => keyword === 'class');
  const basesOf = ({ tokens }: Statement) => tokens.slice(2).filter(({ kind }) => kind === 'word');
  const extendsLibrary = (one: Statement, seen: readonly Statement[] = []): boolean =>
    basesOf(one).some(({ text }) => {
      const own = classes.filter((base) => base.tokens[1]?.text === text && !seen.includes(base));
      if (own.length === 0) return !plainBase.test(text);
      return own.some((base) => extendsLibrary(base, [...seen, base]));
    });
  // A pickle names classes that the code need not name.
  const unpickles = statements.some(({ tokens }) => /pickle|joblib|dill/.test(textOf(tokens)));
  const optional = new Map<Statement, string>();
  const decorated = new Set<Statement>();
  for (const [at, one] of statements.entries()) {
    const { keyword, tokens, parents } = one;
    if (keyword === '@' && (decorated.has(one) || !plainDecorator.test(textOf(tokens))))
      decorated.add(statements[at + 1] ?? one);
    const [name = '', ...others] = namesBoundBy(one);
    const isOpen = (parent: Statement) =>
      parent.keyword === 'class'
        ? extendsLibrary(parent) || decorated.has(parent)
        : !branch.test(parent.keyword ?? '');
    if (others.length > 0 || implicitName.test(name) || decorated.has(one)) continue;
    if (parents.some((parent) => isOpen(parent) && !isDataclass(parent, statements))) continue;
    // A base class may keep a list of its subclasses, and a library may read a class's settings.
    const isBare = tokens.length === 2 && statements[at - 1]?.keyword !== '@';
    const isPlain = keyword === 'class' ? isBare && !unpickles : keyword === 'def';
    const isSetting = isMember(one) && (/\p{Ll}/u.test(name) || tokens[1]?.text !== '=');
    if (isPlain || (name === tokens[0]!.text && isConstant(tokens) && !isSetting))
      optional.set(one, name);
  }
  return optional;
}

const isMember = ({ parents }: Statement) => parents.some(({ keyword }) => keyword === 'class');

const isDataclass = (one: Statement, statements: readonly Statement[]) =>
  one.tokens.length === 2 &&
  /^@(?:\w+\.)?dataclass\b/.test(textOf(statements[statements.indexOf(one) - 1]?.tokens ?? []));

/** Whether an assignment calls nothing, except to read an environment variable. */
const isConstant = (tokens: readonly Token[]) =>
  tokens.filter(isAssignment).length === 1 &&
  !/[\w)\]]\(|:=/.test(
    textOf(withFields(tokens).filter((token) => !isString(token))).replaceAll(
      /\bos\.(?:getenv|environ\.get)\(/g,
      '(',
    ),
  );

const isString = ({ kind }: Token) => kind === 'string';
const isDocstring = ({ tokens }: Statement) => withFields(tokens).every(isString);
const isMainBlock = ({ tokens, parents }: Statement) =>
  parents.length === 0 && /^if__name__==.__main__.$/.test(textOf(tokens));
const withFields = (tokens: readonly Token[]): Token[] =>
  tokens.flatMap((token) => [token, ...withFields(token.fields)]);
/** The statement's text, with a space only between words. */
const spaced = ({ tokens }: Statement) =>
  withFields(tokens)
    .map(({ kind, text }, at, all) =>
      kind === 'word' && all[at - 1]?.kind === kind ? ` ${text}` : text,
    )
    .join('');

/** The words of strings count, because a library may evaluate them, as pandas does in `query`. */
function namesIn(statement: Statement): string[] {
  const { tokens } = statement;
  const isPlainImport =
    importsIn(statement).length > 0 && !tokens.some(({ text }) => text === 'as');
  if (isPlainImport || isDocstring(statement)) return [];
  return tokens.flatMap(({ text }) => text.normalize('NFKC').match(/\p{XID_Continue}+/gu) ?? []);
}

const moduleNameOf = (path: string) => /([^/]*?)(?:\/__init__)?\.py$/.exec(path)?.[1] ?? '';

/** The last names of the imports that code uses other than by naming one of their attributes. */
function namesPassedAround(live: readonly Statement[]): Set<string> {
  const tokens = live.flatMap((one) => (importsIn(one).length > 0 ? [] : withFields(one.tokens)));
  // A library may import a module by a name in a string.
  const bare = new Set(
    tokens
      .filter((_, at) => tokens[at + 1]?.text !== '.')
      .map((token) => contentOf(token).split('.').at(-1)),
  );
  const imported = live.flatMap(importsIn).flatMap(({ module, names, binds }) =>
    binds.flatMap((alias, at) => {
      const name = names[at] ?? module.split('.').at(-1)!;
      return bare.has(alias) || bare.has(name) ? [name] : [];
    }),
  );
  return new Set(imported);
}

/** `lineEnds` are those of the statement. A semicolon may follow an assignment on its last line. */
function stubOf({ keyword }: Statement, name: string | undefined, lineEnds: string): string {
  if (name === undefined) return `if False: pass${lineEnds}`;
  const message = `${name} was not sent to donors, because no code names it. Write "${name}" in run().`;
  const error = `SystemExit('${message}')`;
  if (keyword === 'def') return `def ${name}(*_, **__): raise ${error}${lineEnds}`;
  // A template or a query in the job's data may name the value, and would quietly accept `None`.
  // The file may have a `type` of its own.
  const refusals = `{}.fromkeys(('__repr__', '__bool__', '__eq__'), lambda *_: (_ for _ in ()).throw(${error}))`;
  return `${name} = (${lineEnds}().__class__.__class__('NotSentToDonors', (), ${refusals})())`;
}
