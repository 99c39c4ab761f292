// Creates the frame in which a site's /embed page runs for a page of another site.
export function hiddenFrame(url: string): HTMLIFrameElement {
  const frame = document.createElement('iframe');
  frame.setAttribute('aria-hidden', 'true');
  frame.tabIndex = -1;
  frame.title = 'Lull';
  // In the viewport but invisible, because browsers throttle frames that are not rendered.
  Object.assign(frame.style, {
    position: 'fixed',
    left: '0',
    bottom: '0',
    width: '1px',
    height: '1px',
    border: '0',
    opacity: '0',
    pointerEvents: 'none',
  });
  frame.src = url;
  return frame;
}
