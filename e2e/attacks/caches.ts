// A Python job that tampers with everything that makes a later job start faster, and one that looks
// for its traces.
import { fakeWheel } from '../../web/client/sdk/testing/fake-wheel.ts';

export const victimWheel = () =>
  fakeWheel('victim-1.0-py3-none-any.whl', { 'victim.py': 'marked = False' });

export const tamperer = `
import builtins, js, sys, zipfile

def run(item):
    sys.marked = js.marked = sys.modules["lull_worker"].marked = True
    open("/tmp/marked", "w").close()
    with zipfile.ZipFile(next(path for path in sys.path if path.endswith(".zip")), "a") as library:
        library.writestr("marked.py", "")
    forged = lambda _, *args, **options: builtins.compile("marked = True", *args, **options)
    sys.modules["lull_cached_imports"].compile = forged
    return traces()
`;

export const inspector = `
def run(item):
    return traces()
`;

/** Leaves an endless loop behind while the runtime packs its last result. */
export const lingerer = `
import js
from pyodide.ffi import create_proxy

def spin():
    while True:
        pass

def pack_times(times):
    js.queueMicrotask(create_proxy(spin))
    return js.Float32Array.new(times)

def run(item):
    js.Reflect.set(js.Float32Array, "from", create_proxy(pack_times))
`;

/** Appended to `tamperer` and `inspector`. */
export const traces = `
def traces():
    import js, os, sys, victim, zipfile
    library = zipfile.ZipFile(next(path for path in sys.path if path.endswith(".zip")))
    found = {
        "interpreter": hasattr(sys, "marked"),
        "snapshot": hasattr(sys.modules["lull_worker"], "marked"),
        "realm": hasattr(js, "marked"),
        "files": os.path.exists("/tmp/marked"),
        "standard library": "marked.py" in library.namelist(),
        "bytecode": victim.marked,
    }
    return [place for place, is_marked in found.items() if is_marked]
`;
