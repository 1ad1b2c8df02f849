using Microsoft.Playwright;

namespace Webhook.Tests.Browser;

/// <summary>Goes round the topmost dialog with the keyboard.</summary>
internal static class TabWalk
{
    private const int MaxPresses = 100;

    /// <summary>Lists what a mouse can use, whatever its tabindex. Of a group of radio buttons, Tab reaches only one.</summary>
    private const string Start = """
        () => {
          const dialog = [...document.querySelectorAll('[role=dialog]')].at(-1);
          const hasArea = element => element.offsetWidth > 2 && element.offsetHeight > 2;
          const isVisible = element => hasArea(element) && element.checkVisibility({ visibilityProperty: true });
          const controls = [...dialog.querySelectorAll('a[href], button, input, select, textarea, summary, [tabindex="0"]')]
            .filter(control => isVisible(control) && !control.matches(':disabled, [type=radio]:not(:checked)'));
          // Of a text area, browsers show only the line with the caret. Other controls can be taller than the window.
          const isInSight = control => {
            const { left, top, bottom, width, height } = control.getClientRects()[0];
            const isInFront = y => control.contains(document.elementFromPoint(left + width / 2, y));
            const rows = [top + 4, top + height / 2, bottom - 4];
            return control.matches('textarea') || height > innerHeight / 2 ? rows.some(isInFront) : rows.every(isInFront);
          };
          window.walk = { dialog, isVisible, isInSight, controls, stops: [] };
        }
        """;

    /// <summary>Returns what is wrong, "" once the focus has come round, or null to go on.</summary>
    private const string Step = """
        () => {
          const { dialog, isVisible, isInSight, controls, stops } = walk;
          const focused = document.activeElement;
          const describe = element => element.outerHTML.slice(0, 200);
          if (!dialog.contains(focused)) return `left the dialog for ${describe(focused)}`;
          if (!isVisible(focused)) return `rests on the invisible ${describe(focused)}`;
          if (!isInSight(focused)) return `rests on the covered or clipped ${describe(focused)}`;
          if (focused.matches('[type=radio]:not(:checked)')) return `rests on the unselected ${describe(focused)}`;
          // A date field takes several presses.
          if (focused !== stops.at(-1)) stops.push(focused);
          if (stops.length === 1 || focused !== stops[0]) return null;
          return controls.filter(control => !stops.includes(control)).map(control => `missed ${describe(control)}`).join(', ');
        }
        """;

    /// <summary>Fails unless Tab and Shift+Tab each reach every control, rest on nothing out of sight, and come round.</summary>
    public static async Task AssertCompleteAsync(IPage page, string dialog)
    {
        foreach (var key in new[] { "Tab", "Shift+Tab" })
        {
            await page.EvaluateAsync(Start);
            string? problem = null;
            for (var presses = 0; presses < MaxPresses && problem is null; presses++)
            {
                await page.Keyboard.PressAsync(key);
                problem = await page.EvaluateAsync<string?>(Step);
            }

            Assert.True(problem == "", $"{dialog}: {key} {problem ?? "never comes round"}");
        }
    }
}
