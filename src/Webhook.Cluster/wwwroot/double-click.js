// Makes a double click act once, since the server disables a button only a round trip later. A button with the attribute
// data-repeatable counts every click.
(() => {
  const MAX_RESPONSE_TIME = 3000;

  const buttonOf = event => event.target.closest('button:not([data-repeatable]), .mud-menu-item');
  const stateOf = button => [button.textContent, button.ariaLabel, button.ariaExpanded].join();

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

  // A menu handles these keys itself, without a click.
  addEventListener('keydown', event => {
    if (['Enter', ' '].includes(event.key) && event.target.matches('.mud-menu-item')) ignoreRepeat(event);
  }, true);
})();
