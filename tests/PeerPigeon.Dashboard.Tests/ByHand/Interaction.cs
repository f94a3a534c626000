namespace PeerPigeon.Dashboard.Tests.ByHand;

/// <summary>A user action on a page, and its visible result.</summary>
/// <param name="Name">The name in the result table.</param>
/// <param name="Act">A JavaScript statement that performs the action.</param>
/// <param name="Done">A JavaScript expression that is true once the page has responded.</param>
internal sealed record Interaction(string Name, string Act, string Done)
{
    private const string OnRing = "a peer of the ring", Filter = "a filter of the log", Ask = "asking before a switch";

    /// <summary>
    /// Repeated in this order. Each action leaves the page in the state that the next one needs; the first starts on the Network tab.
    /// </summary>
    public static IReadOnlyList<Interaction> All { get; } =
    [
        new(
            Ask, "[...document.querySelectorAll('.chip')].find(chip => chip.textContent.includes('work')).click()",
            "document.querySelector('dialog[open]') !== null"),
        new(Ask, "document.querySelector('dialog[open] button').click()", "document.querySelector('dialog[open]') === null"),
        Tab("mesh", ".ring svg"),
        Arrow(),
        Arrow(),
        Tab("messages", ".chat"),
        Tab("data", "#key"),
        Tab("log", ".log li.message"),
        new(Filter, Kind, "document.querySelector('.log li.message') === null"),
        new(Filter, Kind, "document.querySelector('.log li.message') !== null"),
        Tab("network", "[data-testid=active]"),
    ];

    /// <summary>Performs the action, and returns the milliseconds until the page has changed.</summary>
    public string Script =>
        $$"""
        () => new Promise((done, failed) => {
          const over = setTimeout(() => failed(new Error('{{Name}}: nothing happened within 20 s')), 20000);
          const look = () => {
            if (!({{Done}})) return;
            watch.disconnect();
            clearTimeout(over);
            done(performance.now() - start);
          };
          const watch = new MutationObserver(look);
          watch.observe(document, { subtree: true, childList: true, attributes: true, characterData: true });
          const start = performance.now();
          {{Act}};
          look();
        })
        """;

    private static string Kind =>
        "[...document.querySelectorAll('.filters label')].find(label => label.textContent.includes('message')).querySelector('input').click()";

    private static Interaction Tab(string name, string shows) =>
        new($"to the tab {name}", $"document.querySelector('#tab-{name}').click()", $"document.querySelector('{shows}') !== null");

    private static Interaction Arrow() => new(
        OnRing,
        "window.was = document.querySelector('.ring').getAttribute('aria-activedescendant'); document.querySelector('.ring').dispatchEvent(new KeyboardEvent('keydown', { key: 'ArrowRight', bubbles: true }))",
        "document.querySelector('.ring').getAttribute('aria-activedescendant') !== window.was");
}
