using System.Text.RegularExpressions;
using Microsoft.Playwright;

namespace PeerPigeon.Dashboard.Tests.Host;

/// <summary>
/// Finds every kind of control of every tab, also those that another one reveals, and double-clicks it. A form is submitted both empty and filled.
/// </summary>
/// <param name="takeEffects">Returns one line for each change that has happened at the peer since its last call.</param>
/// <param name="targets">The ids and names of everything that an action could hit.</param>
/// <param name="peer">What to type into a field that takes a peer.</param>
internal sealed partial class ControlCrawler(BrowserPage look, Func<string[]> takeEffects, IReadOnlyCollection<string> targets, string peer)
{
    private const string Controls = "#panel :is(button, summary, select, input[type=checkbox]):not(dialog *):not(:disabled):visible";

    // Controls of one kind differ only in their numbers and ids.
    private const string KindsScript =
        """
        controls => controls.map(control => [
          control.closest('section')?.getAttribute('aria-labelledby'),
          control.getAttribute('aria-label') ?? (control.labels?.[0] ?? control).innerText,
        ].join(': ').replace(/\b[0-9a-f]{8}\b|\d+/g, '#').replace(/\s+/g, ' '))
        """;

    private const string FillScript =
        """
        (control, [isFilled, peer]) => {
          for (const field of control.form.querySelectorAll('textarea[name], input[name]:not([type])')) {
            field.value = !isFilled ? '' : field.list ? peer : field.placeholder || '1';
            field.dispatchEvent(new Event('input', { bubbles: true }));
          }
        }
        """;

    private readonly HashSet<string> _found = [];

    /// <summary>Replaces what an action has used up, and returns whether there was any.</summary>
    public required Func<Task<bool>> Restock { get; init; }

    /// <summary>The effects of each kind of control, by tab, card and label.</summary>
    public Dictionary<string, List<string>> Effects { get; } = [];

    [GeneratedRegex(@"\d+ failed messages?", RegexOptions.None, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex BulkCount { get; }

    public async Task VisitTabsAsync()
    {
        // The first tab comes last, because it can move the peer to another network.
        foreach (string tab in (await look.Page.GetByRole(AriaRole.Tab).AllInnerTextsAsync()).Reverse())
        {
            await look.DoubleClickAsync(look.Tab(tab));
            await SettleAsync();
            await VisitAsync(tab, known: [], reveal: () => Task.CompletedTask);
        }

        Assert.Empty(_found.Except(Effects.Keys));
    }

    private Task<string[]> KindsAsync() => look.Page.Locator(Controls).EvaluateAllAsync<string[]>(KindsScript);

    /// <param name="reveal">Brings the controls back that a sibling has hidden.</param>
    private async Task VisitAsync(string tab, string[] known, Func<Task> reveal)
    {
        // From the end, so that rows come before the filters and bulk actions above them.
        string[] found = [.. (await KindsAsync()).Except(known).Reverse()];
        _found.UnionWith(found.Select(kind => $"{tab} {kind}"));
        foreach (string kind in found.Where(kind => !Effects.ContainsKey($"{tab} {kind}")))
        {
            if (await Restock())
                await Task.Delay(TimeSpan.FromSeconds(3));      // until the page has read it
            if (!(await KindsAsync()).Contains(kind))
                await reveal();
            string[] before = await KindsAsync();
            if (!before.Contains(kind))
                continue;      // another control has to reveal it
            List<string> effects = Effects[$"{tab} {kind}"] = [];
            if (await (await FindAsync(kind)).GetAttributeAsync("type") == "submit")
            {
                await (await FindAsync(kind)).EvaluateAsync(FillScript, new object[] { false, peer });
                effects.AddRange(await UseAsync(kind));
                await (await FindAsync(kind)).EvaluateAsync(FillScript, new object[] { true, peer });
            }

            effects.AddRange(await UseAsync(kind));
            await VisitAsync(tab, [.. known, .. found, .. before], async () =>
            {
                if ((await KindsAsync()).Contains(kind))
                    await UseAsync(kind);
            });
        }
    }

    private async Task<ILocator> FindAsync(string kind) => look.Page.Locator(Controls).Nth(Array.IndexOf(await KindsAsync(), kind));

    private async Task<string[]> UseAsync(string kind)
    {
        ILocator control = await FindAsync(kind);
        string seen = await control.EvaluateAsync<string>(
            "control => (control.closest('tr, li') ?? control.closest('section') ?? control).innerText + control.form?.elements[0]?.value");
        string question = "";
        if (await control.EvaluateAsync<bool>("control => control.options !== undefined"))
        {
            await control.SelectOptionAsync(new SelectOptionValue { Index = 1 });
            await control.SelectOptionAsync(new SelectOptionValue { Index = 0 });
        }
        else
        {
            await look.DoubleClickAsync(control);
        }

        while (await SettleAsync())
        {
            question += await look.Dialog.InnerTextAsync();
            Assert.True(takeEffects() is [], $"{kind} has acted before the answer to: {question}");
            await look.DoubleClickAsync(look.Dialog.Locator(".primary"));
        }

        string[] effects = takeEffects();
        string report = $"{kind} on [{seen}] with the question [{question}] had the effects [{string.Join(" | ", effects)}]";
        Assert.True(effects.Length <= 1, report);
        Assert.True(targets.All(target => !effects.Any(effect => effect.Contains(target)) || seen.Contains(target)), report);
        Assert.True(effects is [] || BulkCount.Match(effects[0]).Value == BulkCount.Match(question).Value, report);
        await Assertions.Expect(look.Page.GetByText("This page failed")).ToHaveCountAsync(0);
        Assert.Empty(look.Errors);
        return effects;
    }

    /// <returns>Whether a question is open.</returns>
    private async Task<bool> SettleAsync()
    {
        // Nothing shows that an ignored click has arrived, so this waits for several round trips.
        await Task.Delay(900);
        await look.Page.WaitForFunctionAsync("() => document.querySelector('dialog[open]') || !document.querySelector('[data-busy]')");
        return await look.Dialog.IsVisibleAsync();
    }
}
