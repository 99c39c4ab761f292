import { Link } from '../shell/router.tsx';

export const AppsCrumb = () => (
  <p className="mute sm">
    <Link to="/apps">Apps</Link> /
  </p>
);
