// Draws a shareable image of this machine's contribution. It shows only the totals and the two-word
// name.
import { duration, plural } from '../../data/text/format.ts';
import type { MachineContribution } from './contribution-summary.ts';

const [width, height] = [1200, 630];

/** A PNG; null if the browser cannot create one. */
export function renderShareImage(
  contribution: MachineContribution,
  name: string,
  host: string,
): Promise<Blob | null> {
  const canvas = document.createElement('canvas');
  canvas.width = width;
  canvas.height = height;
  const context = canvas.getContext('2d');
  if (context === null) return Promise.resolve(null);
  // Always the dark theme, since the image is shown elsewhere.
  context.fillStyle = '#0a1417';
  context.fillRect(0, 0, width, height);
  context.fillStyle = '#0e322e';
  context.beginPath();
  context.arc(width - 190, height - 120, 330, 0, Math.PI * 2);
  context.fill();
  context.fillStyle = '#3ad1ba';
  context.beginPath();
  context.arc(width - 190, height - 120, 210, 0, Math.PI * 2);
  context.fill();
  const text = (
    content: string,
    x: number,
    y: number,
    size: number,
    weight: number,
    colour: string,
  ) => {
    context.font = `${weight} ${size}px system-ui, sans-serif`;
    context.fillStyle = colour;
    context.fillText(content, x, y);
  };
  text('Lull', 80, 120, 44, 700, '#e8efec');
  const shown = contribution.helped === 0 ? contribution : contribution.forOthers;
  text(duration(shown.cpuMs), 80, 290, 120, 650, '#e8efec');
  text('of idle computer time', 80, 350, 40, 400, '#8fa5a0');
  text(
    contribution.helped === 0
      ? `in ${plural(shown.parts, 'part')}`
      : `for ${plural(contribution.helped, 'job')} of ${plural(contribution.submitters, 'person', 'people')}, ${plural(shown.parts, 'part')}`,
    80,
    410,
    40,
    400,
    '#8fa5a0',
  );
  text(name, 80, 530, 44, 650, '#3ad1ba');
  text(host, 80, 580, 28, 400, '#8fa5a0');
  return new Promise((resolve) => canvas.toBlob(resolve));
}
