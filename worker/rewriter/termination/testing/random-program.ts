// Generates programs with tangled control flow. Each counts its steps, and traps after `stepsMax`.

export const stepsMax = 20_000;
const functions = 4;

/** Exports `run`, and the globals `steps` and `hash`, which depends on the path that was taken. */
export function randomProgram(below: (count: number) => number): string {
  let nextLabel = 0;
  const step = () => `
    (global.set $hash (i32.add (i32.mul (global.get $hash) (i32.const 69069)) (i32.const ${below(1e6)})))
    (global.set $steps (i32.add (global.get $steps) (i32.const 1)))
    (if (i32.ge_u (global.get $steps) (i32.const ${stepsMax})) (then unreachable))`;
  const chance = (outOf8: number) =>
    `(i32.lt_u (i32.shr_u (global.get $hash) (i32.const 29)) (i32.const ${outOf8}))`;

  function code(labels: readonly string[], depth: number): string {
    const label = () => labels[below(labels.length)]!;
    const nested = (write: (name: string, inner: () => string) => string) => {
      const name = `$l${nextLabel++}`;
      return write(name, () => code([...labels, name], depth - 1));
    };
    const callee = () => below(functions);
    const plain = [
      () => step().repeat(1 + below(60)),
      () => `(br_if ${label()} ${chance(below(9))})`,
      () => `(if ${chance(2)} (then (br ${label()}) ${step()} (loop $dead (br $dead))))`,
      () =>
        `(if ${chance(3)} (then (br_table ${label()} ${label()} (i32.and (global.get $hash) (i32.const 1)))))`,
      () => `(if ${chance(1)} (then (call $f${callee()})))`,
      () => `(if ${chance(1)} (then (call_indirect (i32.const ${callee()}))))`,
      () => `(if ${chance(1)} (then (return_call $f${callee()})))`,
      () => `(if ${chance(1)} (then (throw $tag)))`,
      () => `(memory.fill (i32.const 0) (global.get $hash) (i32.const ${below(3_000)}))
        (global.set $hash (i32.xor (global.get $hash) (i32.load (i32.const 1500))))`,
    ];
    const structured = [
      () => nested((name, inner) => `(block ${name} ${inner()})`),
      () => nested((name, inner) => `(loop ${name} ${inner()} (br_if ${name} ${chance(7)}))`),
      () =>
        nested(
          (name) =>
            `(loop ${name} ${step()} (br_if ${label()} ${chance(below(2))}) (br_if ${name} ${chance(7 + below(2))}))`,
        ),
      () =>
        nested((name, inner) => `(if ${name} ${chance(4)} (then ${inner()}) (else ${inner()}))`),
      () => nested((name, inner) => `(try ${name} (do ${inner()}) (catch_all ${inner()}))`),
    ];
    const kinds = depth > 0 ? [...plain, ...structured, ...structured] : plain;
    return Array.from({ length: 1 + below(3) }, () => step() + kinds[below(kinds.length)]!()).join(
      '',
    );
  }

  const names = Array.from({ length: functions }, (_, n) => `$f${n}`);
  return `(module
    (import "host" "seed" (global $seed i32)) (import "host" "start" (func $start))
    (memory 1) (tag $tag) (table ${functions} funcref) (elem (i32.const 0) ${names.join(' ')})
    (global $hash (export "hash") (mut i32) (global.get $seed))
    (global $steps (export "steps") (mut i32) (i32.const 0))
    (start $start)
    ${names.map((name) => `(func ${name} (block $exit ${code(['$exit'], 3)}))`).join('\n')}
    (func (export "run") (loop $all (try (do (call $f0) (call $f1)) (catch $tag)) (br $all))))`;
}
