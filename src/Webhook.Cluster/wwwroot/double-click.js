// Makes a double click or a held key act once, since the server disables a button only a round trip later. A button with the
// attribute data-repeatable counts every click.
(() => {
  const MAX_RESPONSE_TIME = 3000;

  const buttonOf = event => event.target.closest('button:not([data-repeatable]), .mud-menu-item');
  // A new message in the dialog, such as an error, answers a click. The next click is then a retry.
  const answerTo = button => button.closest('.mud-dialog')?.querySelector('.mud-alert[data-announce]')?.textContent;
  const stateOf = button => [button.textContent, button.ariaLabel, button.ariaExpanded, answerTo(button)].join();

  const ignore = event => {
    event.preventDefault();
    event.stopImmediatePropagation();
  };

  // The second half may land on whatever the first half has opened or uncovered.
  let beganOnButton = false;
  const ignoreSecondHalf = event => {
    if (event.detail === 1) beganOnButton = !!buttonOf(event);
    else if (event.detail > 1 && beganOnButton) ignore(event);
  };
  for (const type of ['mousedown', 'click']) addEventListener(type, ignoreSecondHalf, true);

  // Browsers do not count key presses or slow clicks. Those are repeats until the button changes or the focus moves.
  let last;
  const ignoreRepeat = event => {
    const button = buttonOf(event);
    if (button && button === last?.button && stateOf(button) === last.state && event.timeStamp < last.until) ignore(event);
    else last = button && { button, state: stateOf(button), until: event.timeStamp + MAX_RESPONSE_TIME };
  };
  addEventListener('click', ignoreRepeat, true);
  for (const type of ['input', 'focusin']) addEventListener(type, () => { last = null; }, true);

  // A held key would go on to answer the question that it has opened. It may still type and scroll.
  const acts = ({ key, target }) => key === 'Escape'
    || (key === 'Enter' && !target.matches('textarea'))
    || (key === ' ' && target.matches('button, summary, [type=checkbox], .mud-menu-item'));
  addEventListener('keydown', event => event.repeat && acts(event) && ignore(event), true);
})();
