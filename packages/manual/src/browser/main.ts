/** The script of every page. It runs before the page is drawn, so that the theme does not flash. */
import { startSearchField } from './search-field.ts';
import { applyTheme, switchTheme } from './theme.ts';

/** On a narrow screen, the navigation takes the place of the article while it is open. */
function switchMenu(button: Element): void {
  const isOpen = document.body.classList.toggle('has-menu');
  button.setAttribute('aria-expanded', String(isOpen));
}

applyTheme();
document.addEventListener('DOMContentLoaded', () => {
  const menu = document.querySelector('.menu')!;
  menu.addEventListener('click', () => switchMenu(menu));
  document.querySelector('.theme')!.addEventListener('click', switchTheme);
  document.querySelector('.pages [aria-current]')?.scrollIntoView({ block: 'nearest' });
  startSearchField(document.querySelector('header input')!, document.querySelector('.results')!);
});
