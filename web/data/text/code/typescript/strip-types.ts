// Turns TypeScript into JavaScript by overwriting its types with spaces, as Node does. The code
// keeps its lines and columns, so stack traces and the editor's analyses need no source map.
// Compilers that can do this are megabytes of code, and Sucrase moves columns and silently drops
// namespaces.
import { parse, type ParseError } from '@babel/parser';
import type * as ast from '@babel/types';
import { CodeError, positionAt } from '../code-error.ts';
import { hasLineBreak, InPlaceEditor } from './in-place-editor.ts';
import { isNode, isTypeOnly, isTypeSpecifier, typeFields, typeNamesIn } from './type-syntax.ts';

/** Returns the source as JavaScript, with the same lines and columns. @throws CodeError */
export function stripTypes(source: string): string {
  return new TypeStripper(source, parseTypeScript(source)).strip();
}

function parseTypeScript(source: string): ast.File {
  try {
    return parse(source, {
      sourceType: 'module',
      plugins: ['typescript'],
      attachComment: false,
      createParenthesizedExpressions: true,
    });
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    const { message, pos, reasonCode } = error as ParseError;
    const reason = /^Missing.*Plugin/.test(reasonCode)
      ? 'Browsers cannot run this syntax. Decorators and JSX need a bundler.'
      : message.replace(/\.? \(\d+:\d+\)$/, '.');
    throw new CodeError(reason, positionAt(source, pos));
  }
}

const modifiers = /\b(?:public|protected|private|readonly|override|abstract)\b */g;
/** Matches the types of the nodes that may end without a semicolon. */
const endsLikeAStatement =
  /^(?:(?:Expression|Return|Throw)Statement|(?:Variable|ExportDefault)Declaration|Class\w*Property)$/;

const enumFunction = `
function lull$enum(define) {
  const members = {};
  let next = 0;
  define(members, (name, value = next) => {
    if (typeof value === 'number') [members[value], next] = [name, value + 1];
    return (members[name] = value);
  });
  return members;
}
`;

class TypeStripper {
  readonly #editor: InPlaceEditor;
  /** The source without its comments, in which to find punctuation that the tree omits. */
  readonly #bare: string;
  /** The names that the code uses as values, in the order of the visit. */
  readonly #references: string[] = [];
  #hasEnums = false;

  constructor(
    private readonly source: string,
    private readonly file: ast.File,
  ) {
    this.#editor = new InPlaceEditor(source);
    const bare = new InPlaceEditor(source);
    for (const { start, end } of file.comments ?? []) bare.erase(start!, end!);
    this.#bare = bare.toString();
  }

  strip(): string {
    const { body } = this.file.program;
    const typeNames = typeNamesIn(body);
    // Imports come last, because it matters whether the rest uses them.
    for (const statement of body)
      if (statement.type === 'ExportNamedDeclaration' && !statement.declaration)
        this.#exportList(statement, typeNames);
      else if (statement.type !== 'ImportDeclaration') this.#visit(statement);
    const used = new Set(this.#references);
    for (const statement of body)
      if (statement.type === 'ImportDeclaration') this.#import(statement, used);
    return this.#editor.toString() + (this.#hasEnums ? enumFunction : '');
  }

  #visit(node: ast.Node, parent?: ast.Node): void {
    if (isTypeOnly(node)) return this.#eraseStatement(node);
    if (node.type === 'TSEnumDeclaration') return this.#enum(node);
    for (const [field, value] of Object.entries(node))
      for (const child of [value].flat().filter(isNode))
        if (typeFields.has(field)) this.#editor.erase(child.start!, child.end!);
        else if (!isPropertyName(node, field) && field !== 'implements') this.#visit(child, node);
    this.#stripOwnSyntax(node, parent);
    const isInLoopHead = parent?.type.startsWith('For') && node.type === 'VariableDeclaration';
    if (endsLikeAStatement.test(node.type) && !isInLoopHead) this.#terminate(node);
  }

  #stripOwnSyntax(node: ast.Node, parent: ast.Node | undefined): void {
    if ('params' in node && node.params[0]?.type === 'Identifier' && node.params[0].name === 'this')
      this.#eraseListEntry(node.params[0]);
    // oxlint-disable-next-line typescript/switch-exhaustiveness-check -- most of the 250 types are plain JavaScript
    switch (node.type) {
      case 'Identifier':
        this.#references.push(node.name);
        return this.#eraseMark(node.typeAnnotation?.start ?? node.end!);
      case 'ObjectPattern':
      case 'ArrayPattern':
        return this.#eraseMark(node.typeAnnotation?.start ?? node.end!);
      case 'TSNonNullExpression':
        return this.#eraseMark(node.end!);
      case 'TSAsExpression':
      case 'TSSatisfiesExpression':
        this.#editor.erase(node.expression.end!, node.end!);
        // Otherwise `a + b as T * c` would multiply first.
        if (/^(?:Binary|Logical)/.test(parent!.type) && 'left' in node.expression)
          this.#parenthesize(node);
        return;
      case 'TSTypeAssertion':
        this.#editor.erase(node.start!, node.expression.start!);
        // An operand that starts like a statement, or on a later line, would be read as one.
        if (/^(?:\{|function\b|class\b|async\b)/.test(this.#textOf(node.expression)))
          this.#parenthesize(node);
        else if (this.#spansLines(node.start!, node.expression.start!)) this.#parenthesize(node);
        return;
      case 'ArrowFunctionExpression':
        return this.#arrow(node);
      case 'ClassDeclaration':
      case 'ClassExpression':
        return this.#classHeader(node);
      case 'ClassMethod':
      case 'ClassPrivateMethod':
      case 'ClassProperty':
      case 'ClassPrivateProperty':
        return this.#classMember(node);
      case 'TSParameterProperty':
        return this.#eraseModifiers(node.start!, node.parameter.start!);
      case 'TSModuleDeclaration':
        throw this.#refuse(node, 'A namespace may hold only types. Use an object for its values.');
      case 'TSImportEqualsDeclaration':
        throw this.#refuse(node, '`import =` is not supported. Use `const`, or `import … from`.');
      case 'TSExportAssignment':
        throw this.#refuse(node, '`export =` is not supported. Use `export default`.');
      default:
    }
  }

  /** As in TypeScript, an import of which no name is used as a value is left out. */
  #import(node: ast.ImportDeclaration, used: ReadonlySet<string>): void {
    const { specifiers } = node;
    const isUsed = specifiers.some((each) => !isTypeSpecifier(each) && used.has(each.local.name));
    if (isTypeOnly(node) || (specifiers.length > 0 && !isUsed)) return this.#eraseStatement(node);
    for (const each of specifiers.filter(isTypeSpecifier)) this.#eraseListEntry(each);
  }

  #exportList(node: ast.ExportNamedDeclaration, typeNames: ReadonlySet<string>): void {
    if (isTypeOnly(node)) return this.#eraseStatement(node);
    for (const each of node.specifiers) {
      const local = !node.source && 'local' in each ? this.#textOf(each.local) : '';
      if (isTypeSpecifier(each) || typeNames.has(local)) this.#eraseListEntry(each);
      else this.#references.push(local);
    }
  }

  /**
   * Moves an arrow function's parentheses across its erased types, because no line may break before
   * the parameters or before the arrow.
   */
  #arrow({ typeParameters, returnType }: ast.ArrowFunctionExpression): void {
    const move = (from: number, to: number) => {
      if (!this.#spansLines(Math.min(from, to), Math.max(from, to))) return;
      this.#editor.replace(from, ' ');
      this.#editor.replace(to, this.source[from]!);
    };
    if (typeParameters) move(this.#bare.indexOf('(', typeParameters.end!), typeParameters.start!);
    if (returnType) move(this.#bare.lastIndexOf(')', returnType.start!), returnType.end! - 1);
  }

  #classHeader(node: ast.Class): void {
    this.#eraseModifiers(node.start!, this.#bare.indexOf('class', node.start!));
    const [first] = node.implements ?? [];
    if (first)
      this.#editor.erase(this.#bare.lastIndexOf('implements', first.start! - 1), node.body.start!);
  }

  #classMember(node: Extract<ast.ClassBody['body'][number], { key: unknown }>): void {
    const { start, key } = node;
    const isComputed = 'computed' in node && node.computed;
    this.#eraseModifiers(start!, key.start!);
    // Without its modifier, the member could continue the value of the field before it.
    const isOperatorLike = /^\s*(?:[[*]|in\b|instanceof\b)/.test(
      this.#bare.slice(start!, key.end!).replace(modifiers, ''),
    );
    if (isOperatorLike && this.#editor.isErased(start!)) this.#editor.replace(start!, ';');
    const keyEnd = isComputed ? this.#bare.indexOf(']', key.end!) + 1 : key.end!;
    if (node.optional || ('definite' in node && node.definite))
      this.#eraseMark(this.#skipSpace(keyEnd) + 1);
    if (node.type === 'ClassMethod') this.#assignParameterProperties(node);
  }

  #assignParameterProperties({ start, params, body }: ast.ClassMethod): void {
    const properties = params.filter((each) => each.type === 'TSParameterProperty');
    if (properties.length === 0) return;
    const assignments = properties
      .map(({ parameter }) => ('left' in parameter ? parameter.left : parameter) as ast.Identifier)
      .map(({ name }) => `this.${name}=${name};`);
    // If `super()` is nested in another statement, `this` is used too early, which throws.
    const superCall = body.body.find((each) => /^super\s*\(/.test(this.#textOf(each)));
    const at = superCall ? superCall.end! - 1 : body.start!;
    const separator = this.#bare[at] === ';' || !superCall ? '' : ';';
    this.#editor.insertAfter(at, separator + assignments.join(''), start!);
  }

  /** `enum E { A = 1 }` becomes `const E = lull$enum((E, lull$add) => { lull$add("A", 1) });`. */
  #enum({ start, id, body }: ast.TSEnumDeclaration): void {
    const editor = this.#editor;
    const firstReference = this.#references.length;
    for (const member of body.members)
      if (member.initializer) this.#visit(member.initializer, member);
    const referenced = new Set(this.#references.slice(firstReference));
    editor.erase(start!, body.start!);
    editor.replace(start!, `const ${id.name} = lull$enum((${id.name}, lull$add) =>`);
    for (const member of body.members) {
      const name = member.id.type === 'Identifier' ? member.id.name : member.id.value;
      const variable = referenced.has(name) ? `var ${name} = ` : '';
      const { initializer } = member;
      this.#eraseComma(member.end!);
      editor.erase(member.start!, initializer?.start ?? member.end!);
      editor.replace(member.start!, `${variable}lull$add(${JSON.stringify(name)}`);
      if (initializer) editor.insertBefore(initializer.start!, ', ');
      editor.insertAfter(member.end! - 1, ');');
    }
    editor.insertAfter(body.end! - 1, ');');
    this.#hasEnums = true;
  }

  #eraseStatement(node: ast.Node): void {
    this.#editor.erase(node.start!, node.end!);
    this.#terminate(node);
  }

  /**
   * Adds a semicolon where a statement's end was erased, so that the next line does not continue
   * it.
   */
  #terminate({ end }: ast.Node): void {
    const isOpen = () => !['', ';', '{'].includes(this.#editor.characterBefore(end!));
    if (this.#editor.isErased(end! - 1) && isOpen()) this.#editor.replace(end! - 1, ';');
  }

  #parenthesize({ start, end }: ast.Node): void {
    if (this.#editor.isErased(start!)) this.#editor.replace(start!, '(');
    else this.#editor.insertBefore(start!, '(');
    this.#editor.insertAfter(end! - 1, ')');
  }

  #eraseModifiers(from: number, to: number): void {
    for (const { index, 0: word } of this.#bare.slice(from, to).matchAll(modifiers))
      this.#editor.erase(from + index, from + index + word.length);
  }

  /** Erases a `?` or `!` that is the last token before the offset. */
  #eraseMark(before: number): void {
    let at = before - 1;
    while (/\s/.test(this.#bare[at]!)) at--;
    if (/[?!]/.test(this.#bare[at]!)) this.#editor.erase(at, at + 1);
  }

  #eraseListEntry({ start, end }: ast.Node): void {
    this.#editor.erase(start!, end!);
    this.#eraseComma(end!);
  }

  #eraseComma(after: number): void {
    const at = this.#skipSpace(after);
    if (this.#bare[at] === ',') this.#editor.erase(at, at + 1);
  }

  #skipSpace(from: number): number {
    let at = from;
    while (/\s/.test(this.#bare[at] ?? '')) at++;
    return at;
  }

  #spansLines(from: number, to: number): boolean {
    return hasLineBreak(this.source.slice(from, to));
  }

  #textOf({ start, end }: ast.Node): string {
    return this.#bare.slice(start!, end!);
  }

  #refuse(node: ast.Node, reason: string): CodeError {
    return new CodeError(reason, positionAt(this.source, node.start!));
  }
}

const isPropertyName = (node: ast.Node, field: string) =>
  (field === 'key' || field === 'property') && !('computed' in node && node.computed);
