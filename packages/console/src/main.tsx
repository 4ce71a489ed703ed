/** Entry point: renders the application. */
import { render } from 'preact';
import { App } from './ui/app.tsx';
import { applyTheme } from './ui/preferences.tsx';

applyTheme();
render(<App />, document.getElementById('app')!);
