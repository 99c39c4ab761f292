// Says how to install a browser on this system.
import { readFileSync } from 'node:fs';

const apt = 'sudo apt-get update && sudo apt-get install -y chromium';

/** By Node's name for the platform, or by an ID of /etc/os-release. */
const commands = new Map([
  ['darwin', 'brew install --cask google-chrome'],
  ['win32', 'winget install Google.Chrome'],
  ['debian', apt],
  // Mint derives from Ubuntu, but has a package and no snaps.
  ['linuxmint', apt],
  ['ubuntu', 'sudo snap install chromium'],
  ['fedora', 'sudo dnf install -y chromium'],
  ['rhel', 'sudo dnf install -y epel-release && sudo dnf install -y chromium'],
  ['arch', 'sudo pacman -S chromium'],
  ['suse', 'sudo zypper install -y chromium'],
  ['alpine', 'sudo apk add chromium'],
]);

function readOsRelease() {
  try {
    return readFileSync('/etc/os-release', 'utf8');
  } catch {
    return '';
  }
}

/**
 * @param {NodeJS.Platform} platform
 * @param {string} osRelease The text of /etc/os-release.
 * @param {boolean} isRoot Root's system may have no sudo.
 * @returns {string} The clause that follows "Chromium was not found".
 */
export function installAdvice(
  platform = process.platform,
  osRelease = readOsRelease(),
  isRoot = process.getuid?.() === 0,
) {
  const ids = ['ID', 'ID_LIKE'].flatMap(
    (key) => new RegExp(`^${key}=["']?([^"'\\n]*)`, 'm').exec(osRelease)?.[1]?.split(' ') ?? [],
  );
  const command = [platform, ...ids].map((id) => commands.get(id)).find(Boolean);
  return command === undefined
    ? 'install it with your package manager'
    : `install it with "${isRoot ? command.replaceAll('sudo ', '') : command}"`;
}
