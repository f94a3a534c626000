using PeerPigeon.Interop.Tests.Browser;
using PeerPigeon.Interop.Tests.Firefox;
using PeerPigeon.Interop.Tests.Members;

namespace PeerPigeon.Interop.Tests.Dtls;

/// <summary>The managed DTLS against the browsers' own, as client and as server, with packet loss.</summary>
[Collection(ProcessCollection.Name)]
public sealed class ManagedDtlsInBrowsersTests(ChromiumBrowser chromium, FirefoxBrowser firefox)
    : IClassFixture<ChromiumBrowser>, IClassFixture<FirefoxBrowser>
{
    [BrowserTheory, InlineData(true), InlineData(false)]
    public Task Chromium_echoes_data_and_is_refused_under_a_wrong_fingerprint(bool browserOffers) => RunAsync(chromium, browserOffers);

    [FirefoxTheory, InlineData(true), InlineData(false)]
    public Task Firefox_echoes_data_and_is_refused_under_a_wrong_fingerprint(bool browserOffers) => RunAsync(firefox, browserOffers);

    private static async Task RunAsync(ITabBrowser browser, bool browserOffers)
    {
        IBrowserPage page = await browser.OpenPageAsync();
        await using (BrowserConnection connection = new(page))
        {
            await connection.NegotiateAsync(browserOffers, static sdp => sdp);
            byte[] message = SeededBytes.Of(100_000, 1);

            Assert.Equal(message, await connection.EchoAsync(message));
            // The side that answers is the DTLS client.
            Assert.Contains(browserOffers ? "a=setup:actpass" : "a=setup:active", connection.BrowserDescription, StringComparison.Ordinal);
        }

        await using (BrowserConnection connection = new(page))
        {
            await connection.NegotiateAsync(browserOffers, WithWrongFingerprint);

            Assert.Contains("DTLS handshake refused", await connection.ClosedAsync(), StringComparison.Ordinal);
        }

        await page.CloseAsync();
    }

    private static string WithWrongFingerprint(string sdp)
    {
        const string Prefix = "a=fingerprint:sha-256 ";
        char first = sdp[sdp.IndexOf(Prefix, StringComparison.Ordinal) + Prefix.Length];
        return sdp.Replace(Prefix + first, Prefix + (first == '0' ? '1' : '0'), StringComparison.Ordinal);
    }
}
