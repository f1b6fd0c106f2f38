import { render } from 'preact';
import { App } from './app';
import { applyTheme } from './ui/theme';
import './style/base.css';
import './style/layout.css';
import './style/parts.css';
import './style/phone.css';

applyTheme();
render(<App />, document.getElementById('app')!);
