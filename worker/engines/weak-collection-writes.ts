// Counts the writes to each WeakMap and WeakSet, whose entries cannot be listed.

const writes = new WeakMap<object, number>();
const { set } = WeakMap.prototype;
let isCounting = false;

export const writesTo = (collection: object): number => writes.get(collection) ?? 0;

export function countWeakCollectionWrites(): void {
  if (isCounting) return;
  isCounting = true;
  const counted = <F extends (...args: never[]) => unknown>(method: F): F =>
    new Proxy(method, {
      apply(target, collection: object, args) {
        const result: unknown = Reflect.apply(target, collection, args);
        set.call(writes, collection, writesTo(collection) + 1);
        return result;
      },
    });
  WeakMap.prototype.set = counted(WeakMap.prototype.set);
  WeakMap.prototype.delete = counted(WeakMap.prototype.delete);
  WeakSet.prototype.add = counted(WeakSet.prototype.add);
  WeakSet.prototype.delete = counted(WeakSet.prototype.delete);
}
