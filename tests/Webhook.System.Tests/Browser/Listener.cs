using Microsoft.Playwright;

namespace Webhook.Tests.Browser;

/// <summary>
/// Records the messages that screen readers would speak: text that is added to a live region which was already in place.
/// A region outside the topmost dialog does not count, because VoiceOver ignores it. Nor does a repeat, which Orca drops.
/// </summary>
internal sealed class Listener(IPage page)
{
    private const string Script = """
        window.heard = [];
        let parents = new Map();
        let previous;
        new MutationObserver(changes => {
          const dialog = [...document.querySelectorAll('[aria-modal=true]')].at(-1) ?? document;
          for (const { target, addedNodes } of changes) {
            const text = [...addedNodes].map(node => node.textContent).join('');
            const isInPlace = parents.has(target) && parents.get(target) === target.parentElement && dialog.contains(target);
            if (!isInPlace || !text || text === previous) continue;
            previous = text;
            heard.push(text.trim());
          }
          parents = new Map([...document.querySelectorAll('[aria-live]')].map(region => [region, region.parentElement]));
        }).observe(document, { subtree: true, childList: true });
        """;

    /// <summary>Listens from the next page load on.</summary>
    public static async Task<Listener> StartAsync(BrowserWindow window)
    {
        await window.Page.AddInitScriptAsync($"(() => {{ {Script} }})();");
        return new Listener(window.Page);
    }

    /// <summary>Waits for a message with <paramref name="text"/>. Returns all that was spoken since the previous call.</summary>
    public async Task<string> HearAsync(string text)
    {
        await Eventually.TrueAsync(
            () => page.EvaluateAsync<bool>("text => heard.some(message => message.includes(text))", text), $"“{text}” is spoken");
        return await page.EvaluateAsync<string>("heard.splice(0).join(' ')");
    }
}
