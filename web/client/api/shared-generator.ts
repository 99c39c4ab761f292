// Finds a generator with a fixed seed that outlives an item. Each worker loads the module again, so
// items on different workers would draw the same numbers. A closure's state cannot be observed, so
// this reads the source. A generator that only builds constants, or that each item seeds, is fine.
import type {
  AnyNode,
  CallExpression,
  Function as FunctionNode,
  Identifier,
  NewExpression,
} from 'acorn';
import { full } from 'acorn-walk';
import { functionsOf, nameOf, resultsOf } from '../../data/text/code/find-functions.ts';
import { isFunction, type ParsedModule } from '../../data/text/code/parsed-module.ts';

/** The search takes more than linear time. Longer code is generated, or has its packages inlined. */
const searchedCharsMax = 300_000;

/** Whether the code could have a generator that can be found, and so is worth parsing. */
export const mayHaveGenerator = (code: string): boolean =>
  code.length <= searchedCharsMax &&
  /rand(?!om\(\))|rng|seed|mulberry|shiro|xorshift|alea|twister|lcg|splitmix|sfc32|jsf32|pcg|chance|imul|0x[\da-f]{8}|\^=|\*[^\n;]{1,40}[%&]/i.test(
    code,
  );

const generatorWord =
  /^(?:p?rng|mulberry|xo(?:r|ro)?shi\w*|alea|mersenne|twister|lcg|splitmix|sfc|jsf|pcg|seedrandom|prando)$/;
const wordsOf = (name = '') =>
  name.split(/[^A-Za-z]+|(?<=[a-z])(?=[A-Z])/).map((word) => word.toLowerCase());
const namesGenerator = (name: string | undefined) =>
  wordsOf(name).some((word) => generatorWord.test(word)) ||
  /^(?:make|create)?_?(?:seed(?:ed)?)?[_-]?(?:rand(?:om)?|chance)(?:-seed)?$/i.test(name ?? '');
/** Such a name may as well be that of data, as `randomPoints` is. */
const hintsAtGenerator = (name: string | undefined) =>
  wordsOf(name).some((word) => /^(?:rand|seed|p?rng)/.test(word));
/** The arguments of `d3.randomNormal(0, 1)` or `random.uniform(1, 6)` are no seed. */
const distribution =
  /^random(?:uniform|int|(?:log)?normal|exponential|poisson|binomial|bernoulli|geometric|gamma|beta|pareto|weibull|cauchy|logistic|bates|irwinhall)$/i;
const seeds = (method: string | undefined) => /seed|^init|^reset/i.test(method ?? '');

function nodesIn(root: AnyNode): AnyNode[] {
  const nodes: AnyNode[] = [];
  full(root, (node) => void nodes.push(node));
  return nodes;
}

const isCall = (node: AnyNode | undefined) =>
  node?.type === 'CallExpression' || node?.type === 'NewExpression';
/** A bundler writes `(0, lib.f)(x)`. */
const calleeNameOf = ({ callee }: { readonly callee: AnyNode }) =>
  nameOf(callee.type === 'SequenceExpression' ? callee.expressions.at(-1) : callee);
const isDistribution = (call: { readonly callee: AnyNode }) =>
  distribution.test(calleeNameOf(call) ?? '') ||
  (call.callee.type === 'MemberExpression' && distribution.test(`random${nameOf(call.callee)}`));
const rootOf = (node: AnyNode): AnyNode =>
  node.type === 'MemberExpression' ? rootOf(node.object) : node;

/** Returns the generator's name, if the functions that items call draw from one. */
export const sharedGeneratorOf = (module: ParsedModule, called: readonly FunctionNode[]) =>
  new GeneratorSearch(module, called).find();

class GeneratorSearch {
  /** The functions around the called ones and around CommonJS files, which run while the module loads. */
  readonly #loaders: ReadonlySet<AnyNode>;
  /** The code that items may run. */
  readonly #reached = new Set<AnyNode>();
  /** The item's uses of the variables that outlive an item, by name. */
  readonly #uses = new Map<string, Identifier[]>();
  /** The variables that it advances like a generator's state. */
  readonly #stepped = new Set<Identifier | undefined>();

  constructor(
    private readonly module: ParsedModule,
    called: readonly FunctionNode[],
  ) {
    this.#loaders = new Set([
      ...called.flatMap((fn) => module.ancestorsOf(fn as AnyNode).filter(isFunction)),
      ...module.nodes.filter((node) => this.#isCommonJsFile(node)),
    ]);
    // A set that grows during a loop over it is its own queue.
    const roots = new Set(called as readonly AnyNode[]);
    for (const root of roots)
      for (const node of nodesIn(root)) {
        if (this.#reached.has(node)) continue;
        this.#reached.add(node);
        this.#stepped.add(this.#stateSteppedBy(node));
        if (node.type !== 'Identifier') continue;
        const declared = module.declarationOf(node);
        if (declared !== undefined && !this.#outlivesItems(declared)) continue;
        if (!this.#uses.has(node.name)) this.#uses.set(node.name, []);
        const isFirst = this.#uses.get(node.name)!.push(node) === 1;
        if (declared) for (const code of this.#requiredBy(node, declared)) roots.add(code);
        if (declared && isFirst) for (const code of this.#codeOf(declared)) roots.add(code);
      }
  }

  find(): string | undefined {
    for (const [name, uses] of this.#uses) {
      const declared = this.module.declarationOf(uses[0]!);
      if (declared && this.#isGenerator(declared, uses) && !this.#isSeededByItems(uses))
        return name;
    }
    return this.module.nodes.map((node) => this.#seededBy(node)).find((name) => name !== undefined);
  }

  #runsAtLoad(node: AnyNode): boolean {
    const around = this.module.ancestorsOf(node).find(isFunction);
    return around === undefined || this.#loaders.has(around);
  }

  #outlivesItems(declared: Identifier): boolean {
    const parent = this.module.parentOf(declared);
    return this.#runsAtLoad(
      parent?.type === 'FunctionDeclaration' && parent.id === declared ? parent : declared,
    );
  }

  /** The functions that a variable holds. Callbacks that only compute its value are left out. */
  #codeOf(declared: Identifier): AnyNode[] {
    const parent = this.module.parentOf(declared);
    if (parent?.type === 'FunctionDeclaration' || parent?.type === 'ClassDeclaration')
      return [parent];
    return this.module.valuesOf(declared).flatMap((value): AnyNode[] => {
      if (value.type === 'ClassExpression') return [value];
      if (value.type !== 'ObjectExpression')
        return functionsOf(
          this.module,
          value.type === 'MemberExpression' ? null : value,
        ) as AnyNode[];
      return value.properties.flatMap((member) =>
        member.type === 'Property' && isFunction(member.value) ? [member.value] : [],
      );
    });
  }

  /** The bundler wraps each CommonJS file in a function, and names that `require_<file>`. */
  #isCommonJsFile(node: AnyNode): boolean {
    return isFunction(node) && (this.module.calleeOf(node) ?? '').startsWith('__commonJS');
  }

  /** The functions of a CommonJS file that this use of a required variable stands for. */
  #requiredBy(use: Identifier, declared: Identifier): AnyNode[] {
    const { module } = this;
    const withDefinition = (node: AnyNode) => {
      const isFile = node.type === 'Identifier' && node.name.startsWith('require_');
      const file = isFile ? module.declarationOf(node) : undefined;
      return file ? module.valuesOf(file).flatMap(nodesIn) : [node];
    };
    const parts = module.valuesOf(declared).filter(isCall).flatMap(nodesIn).flatMap(withDefinition);
    if (!parts.some((node) => this.#isCommonJsFile(node))) return [];
    const member = module.memberOf(use);
    const exported = parts.flatMap((node) =>
      node.type === 'AssignmentExpression' && nameOf(node.left) === 'exports' ? [node.right] : [],
    );
    const isWhole = member === undefined || member === 'default';
    const values = isWhole ? [use, ...exported] : [module.parentOf(use)];
    return values.flatMap((value) => functionsOf(module, value) as AnyNode[]);
  }

  #isGenerator(declared: Identifier, uses: readonly Identifier[]): boolean {
    const { module } = this;
    const calls = uses
      .map((use) => module.parentOf(use))
      .filter((parent, at) => parent?.type === 'CallExpression' && parent.callee === uses[at]);
    const isCalledBare = calls.some((call) => isCall(call) && call.arguments.length === 0);
    // A noise function is called with arguments, and has no state.
    const mayDraw = isCalledBare || calls.length === 0;
    const isFirstValue = (value: AnyNode) => this.#runsAtLoad(value) || this.#isLazy(value);
    return module
      .valuesOf(declared)
      .filter(isFirstValue)
      .some((value) => {
        if (this.#isConstant(value)) return this.#stepped.has(declared);
        if (!isCall(value) || nodesIn(value).some(isEntropy)) return false;
        const callee = calleeNameOf(value);
        // An object with such arithmetic may be a hasher, which takes no seed.
        const mayBeGenerator = value.type === 'CallExpression' || this.#hasFixedSeed(value);
        if (mayBeGenerator && this.#advances(value))
          return value.arguments.every((each) => this.#isConstant(each));
        if (
          this.#isSeededCall(value) ||
          (this.#hasFixedSeed(value) && namesGenerator(declared.name))
        )
          return mayDraw;
        const isSeeded = (node: AnyNode) =>
          node.type === 'Identifier'
            ? node.name !== callee && this.#isSeededVariable(node)
            : this.#isSeededCall(node, hintsAtGenerator);
        return (
          isCalledBare && nodesIn(value).some((node) => isSeeded(node) || this.#isSeededCall(node))
        );
      });
  }

  #isSeededCall(node: AnyNode, isName = namesGenerator): boolean {
    return isCall(node) && this.#namesOf(node).some(isName) && this.#hasFixedSeed(node);
  }

  /** What the code calls the callee, and what it is called where it is imported from. */
  #namesOf(call: { readonly callee: AnyNode }): (string | undefined)[] {
    return [calleeNameOf(call), this.#importedNameOf(call.callee)];
  }

  /** The name of a named import, or else that of the package. */
  #importedNameOf(node: AnyNode | null | undefined, seen = new Set<AnyNode>()): string | undefined {
    if (!node || seen.has(node)) return undefined;
    seen.add(node);
    if (node.type === 'CallExpression')
      return /^_*require$/.test(calleeNameOf(node) ?? '') ? nameOf(node.arguments[0]) : undefined;
    if (node.type === 'MemberExpression' && /^(?:default|create)$/.test(nameOf(node) ?? ''))
      return this.#importedNameOf(node.object, seen);
    const declared = node.type === 'Identifier' ? this.module.declarationOf(node) : undefined;
    if (declared === undefined) return undefined;
    for (const statement of this.module.nodes) {
      if (statement.type !== 'ImportDeclaration') continue;
      const specifier = statement.specifiers.find(({ local }) => local === declared);
      if (specifier)
        return nameOf(specifier.type === 'ImportSpecifier' ? specifier.imported : statement.source);
    }
    const parent = this.module.parentOf(declared);
    return parent?.type === 'VariableDeclarator'
      ? this.#importedNameOf(parent.init, seen)
      : undefined;
  }

  #callsSeedrandom(node: AnyNode): boolean {
    return isCall(node) && this.#namesOf(node).some((name) => /seed-?random/.test(name ?? ''));
  }

  #isSeededVariable(use: Identifier): boolean {
    const declared = this.module.declarationOf(use);
    return (
      declared !== undefined &&
      this.module.valuesOf(declared).some((value) => this.#isSeededCall(value))
    );
  }

  #hasFixedSeed(call: CallExpression | NewExpression): boolean {
    return (
      call.arguments.length > 0 && !isDistribution(call) && this.#isConstant(call.arguments[0]!)
    );
  }

  #isConstant(node: AnyNode, seen = new Set<AnyNode>()): boolean {
    if (isFunction(node) || seen.has(node)) return false;
    // All items have the same arguments.
    if (node.type === 'MemberExpression' && nameOf(node.object) === 'args') return true;
    seen.add(node);
    return nodesIn(node).every((part) => {
      if (part.type !== 'Identifier') return !isCall(part) && !isFunction(part);
      const declared = this.module.declarationOf(part);
      const values =
        declared && this.#outlivesItems(declared) ? this.module.valuesOf(declared) : [];
      return values.length === 1 && this.#isConstant(values[0]!, new Set(seen));
    });
  }

  /** Whether a call makes a closure or an object that steps its own state, and uses no entropy. */
  #advances({ type, callee }: CallExpression | NewExpression): boolean {
    const { module } = this;
    if (callee.type === 'MemberExpression') return false;
    return (functionsOf(module, callee) as AnyNode[]).some((maker) => {
      const isClass = type === 'NewExpression';
      const owner = module.ancestorsOf(maker).find((node) => node.type === 'ClassBody');
      const nodes = nodesIn(isClass ? (owner ?? maker) : maker);
      const stepsOwnState = (node: AnyNode) => {
        if (module.ancestorsOf(node).find(isFunction) === maker) return false;
        const target = steppedBy(node);
        if (target?.type === 'MemberExpression')
          return isClass && target.object.type === 'ThisExpression';
        const state = target && this.#stateSteppedBy(node);
        return state !== undefined && module.ancestorsOf(state).find(isFunction) === maker;
      };
      const holdsFunction = (result: AnyNode | null | undefined) =>
        result?.type === 'ObjectExpression'
          ? nodesIn(result).some(isFunction)
          : functionsOf(module, result).length > 0;
      // A function that only uses a generator, to build a table, returns no closure.
      const keepsState = isClass || resultsOf(module, maker as FunctionNode).some(holdsFunction);
      return keepsState && !nodes.some(isEntropy) && nodes.some(stepsOwnState);
    });
  }

  #stateSteppedBy(node: AnyNode): Identifier | undefined {
    const target = steppedBy(node);
    return target?.type === 'Identifier' ? this.module.declarationOf(target) : undefined;
  }

  /** Whether the value is assigned only on first use, as in `rng ??= …` or `if (!rng) rng = …`. */
  #isLazy(value: AnyNode): boolean {
    const assignment = this.module.parentOf(value);
    if (assignment?.type !== 'AssignmentExpression') return false;
    const name = nameOf(assignment.left);
    const tests = (node: AnyNode) =>
      (node.type === 'IfStatement'
        ? nodesIn(node.test)
        : node.type === 'LogicalExpression'
          ? nodesIn(node.left)
          : []
      ).some((part) => nameOf(part) === name);
    return (
      /^(?:\?\?|\|\|)=$/.test(assignment.operator) ||
      this.module.ancestorsOf(assignment).some(tests)
    );
  }

  #isSeededByItems(uses: readonly Identifier[]): boolean {
    const { name } = uses[0]!;
    const assigns = (node: AnyNode) =>
      node.type === 'AssignmentExpression' &&
      nameOf(rootOf(node.left)) === name &&
      !readsItsTarget(node) &&
      !this.#isLazy(node.right);
    return uses.some((use) => seeds(this.module.memberOf(use))) || [...this.#reached].some(assigns);
  }

  /** Finds what `faker.seed(7)`, `Math.random = …` or `globalThis.rng ??= …` has seeded for items. */
  #seededBy(node: AnyNode): string | undefined {
    const drawsFromMath = () =>
      this.#uses.get('Math')?.some((use) => this.module.memberOf(use) === 'random') === true;
    if (node.type === 'AssignmentExpression' && node.left.type === 'MemberExpression') {
      if (!this.#isSeededCall(node.right)) return undefined;
      const [owner, member] = [nameOf(node.left.object), nameOf(node.left)];
      if (owner === 'Math')
        return this.#runsAtLoad(node) && this.#isMathShared(drawsFromMath())
          ? 'Math.random'
          : undefined;
      const isKept =
        /^(?:globalThis|self)$/.test(owner ?? '') &&
        this.#reached.has(node) &&
        this.#isLazy(node.right);
      return isKept ? member : undefined;
    }
    const isStatement = this.module.parentOf(node)?.type === 'ExpressionStatement';
    if (
      node.type !== 'CallExpression' ||
      !isStatement ||
      !this.#hasFixedSeed(node) ||
      !this.#runsAtLoad(node)
    )
      return undefined;
    if (this.#callsSeedrandom(node))
      return this.#isMathShared(drawsFromMath()) ? 'Math.random' : undefined;
    if (node.callee.type !== 'MemberExpression' || !/seed/i.test(nameOf(node.callee) ?? ''))
      return undefined;
    const name = nameOf(rootOf(node.callee));
    const uses = this.#uses.get(name ?? '');
    return uses && !this.#isSeededByItems(uses) ? name : undefined;
  }

  #isMathShared(isDrawnFrom: boolean): boolean {
    return (
      isDrawnFrom &&
      !this.#isSeededByItems(this.#uses.get('Math')!) &&
      ![...this.#reached].some((node) => this.#callsSeedrandom(node))
    );
  }
}

const isEntropy = (node: AnyNode) =>
  node.type === 'MemberExpression'
    ? nameOf(node.object) === 'Math' && nameOf(node) === 'random'
    : node.type === 'Identifier' && /^(?:Date|crypto|performance)$/.test(node.name);

/** What this node advances as a generator's state, and not as a counter or a sum. */
function steppedBy(node: AnyNode): AnyNode | undefined {
  if (node.type !== 'UpdateExpression' && node.type !== 'AssignmentExpression') return undefined;
  const target = node.type === 'UpdateExpression' ? node.argument : node.left;
  if (!readsItsTarget(node)) return undefined;
  const parts = nodesIn(node);
  const operators = parts
    .map((part) => ('operator' in part ? part.operator : isCall(part) ? calleeNameOf(part) : ''))
    .join(' ');
  const isLargeHex = (part: AnyNode) => part.type === 'Literal' && /^0x[\da-f]{8}/i.test(part.raw!);
  const isStep =
    hintsAtGenerator(nameOf(target)) ||
    /imul|\*.*(?:%|&|\||>>)|(?:<<|>>).*\^/.test(operators) ||
    parts.some(isLargeHex);
  return isStep ? target : undefined;
}

function readsItsTarget(node: AnyNode): boolean {
  if (node.type !== 'AssignmentExpression') return node.type === 'UpdateExpression';
  const name = nameOf(node.left);
  return (
    !/^(?:\?\?|\|\|)?=$/.test(node.operator) ||
    nodesIn(node.right).some((part) => nameOf(part) === name)
  );
}
