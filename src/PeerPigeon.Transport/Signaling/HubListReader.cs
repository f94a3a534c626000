using System.Collections.Immutable;
using System.Net;
using System.Text.Json;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>Asks a hub over HTTP for its list of networks.</summary>
internal sealed class HubListReader(WebSocketSignalingOptions options, TimeProvider time) : IDisposable
{
    private readonly HubHttpClient _pages = new(options.MaxListBytes, options.Proxy, time);

    public async Task<ImmutableArray<NetworkListing>> ReadAsync(Uri hub, string? token, CancellationToken stop)
    {
        using HttpResponseMessage answer = await _pages.GetAsync(hub, "networks", options.ListTimeout, stop, token);
        string url = _pages.Describe(answer);
        if (answer.StatusCode == HttpStatusCode.OK && answer.Content.Headers.ContentType?.MediaType == "text/plain")
            throw new SignalingException($"{url} lists no networks: PeerPigeon 1.1.3 hubs do not support listing");
        if (!answer.IsSuccessStatusCode)
            throw new SignalingException($"{url} answered {(int)answer.StatusCode}{await HttpFault.HintAsync(answer, stop)}; is it a hub that lists its networks?");
        try
        {
            await using Stream body = await answer.Content.ReadAsStreamAsync(stop);
            using JsonDocument list = await JsonDocument.ParseAsync(body, default, stop);
            return [.. list.RootElement.EnumerateArray().Select(ReadOne)];
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or FormatException)
        {
            throw new SignalingException($"{url} did not answer with a list of networks; is it a hub?", e);
        }
    }

    public void Dispose() => _pages.Dispose();

    private static NetworkListing ReadOne(JsonElement item)
    {
        string text = (item.TryGetProperty("name", out JsonElement field) ? field.GetString() : null)
            ?? throw new FormatException("a network without a name");
        return NetworkName.TryParse(text, out NetworkName name, out string? error)
            ? new(name, Count(item, "peers"), Count(item, "active"), Count(item, "fallback"))
            : throw new FormatException(error);
    }

    private static int Count(JsonElement item, string field) => item.TryGetProperty(field, out JsonElement count) ? count.GetInt32() : 0;
}
