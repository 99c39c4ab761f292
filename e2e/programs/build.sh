#!/usr/bin/env bash
# Builds FastTree, SQLite and minimap2 from Debian's sources for WASI preview 1, into the given
# folder. Needs no root, and does not modify the system.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
mkdir -p "$1" && cd "$1"

clang=$(compgen -c clang | grep -xE 'clang(-[0-9]+)?' | sort -V | tail -n 1 || true)
if [ -z "$clang" ] || [ ! -e /usr/include/wasm32-wasi/stdio.h ] || ! "$clang" --target=wasm32-wasi -o /dev/null "$here/absent.c" -nostartfiles -Wl,--no-entry 2>/dev/null ||
  ! command -v dpkg-source tclsh make gcc >/dev/null; then
  echo "The programs cannot be built. On Debian: apt-get install clang lld wasi-libc libclang-rt-dev-wasm32 dpkg-dev tcl make gcc" >&2
  exit 1
fi

# Uses these Debian releases, whichever this machine runs. SQLite supports WASI since 3.41.
mkdir -p sources lists/partial
awk -v RS= '!/security/' /etc/apt/sources.list.d/debian.sources | sed 's/^Types:.*/Types: deb-src/; s/^Suites:.*/Suites: bookworm trixie/' >sources/debian.sources
apt=(apt-get -qq -o Dir::Etc::SourceList=/dev/null -o "Dir::Etc::SourceParts=$PWD/sources" -o "Dir::State::Lists=$PWD/lists" -o APT::Sandbox::User=)
"${apt[@]}" update
"${apt[@]}" source {fasttree,minimap2,zlib}/bookworm sqlite3/trixie >/dev/null
apt-get -qq -o APT::Sandbox::User= download libsimde-dev && dpkg -x libsimde-dev_*.deb simde

program() {
  local name=$1
  shift
  "$clang" --target=wasm32-wasi -O2 -w -Wl,-z,stack-size=8388608 -Wl,--stack-first \
    -D_WASI_EMULATED_{SIGNAL,PROCESS_CLOCKS,GETPID,MMAN} -o "$name.wasm" "$@" "$here/absent.c" \
    -lm -lwasi-emulated-{signal,process-clocks,getpid,mman}
}

program fasttree -DNO_SSE -DUSE_DOUBLE fasttree-*/fasttree.c

(cd sqlite3-*/ && ./configure --disable-tcl --disable-readline && make sqlite3.c shell.c) >/dev/null 2>&1
program sqlite3 -DSQLITE_{THREADSAFE=0,OMIT_LOAD_EXTENSION,OMIT_WAL,NOHAVE_SYSTEM,OMIT_POPEN} sqlite3-*/{shell,sqlite3}.c

# minimap2 starts its single thread through this header. SIMDe is symlinked, so that the host's own
# headers stay off the include path.
mkdir -p headers && cp "$here/pthread.h" headers/ && ln -sfn "$PWD/simde/usr/include/simde" headers/simde
program minimap2 -msimd128 -DHAVE_KALLOC -DUSE_SIMDE -DSIMDE_ENABLE_NATIVE_ALIASES -D__SSE2__ -Dru_maxrss=ru_utime.tv_sec -DHAVE_UNISTD_H -include unistd.h \
  -Iheaders -I"$(echo zlib-*/)" $(ls minimap2-*/*.c | grep -vE 'ksw2_dispatch|example') \
  zlib-*/{adler32,crc32,inflate,inffast,inftrees,zutil,gzlib,gzread,gzclose,gzwrite,deflate,trees}.c

find . -mindepth 1 -maxdepth 1 ! -name '*.wasm' -exec rm -rf {} +
