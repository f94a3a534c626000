using System.Net;
using System.Net.WebSockets;
using Newtonsoft.Json.Linq;

namespace PeerPigeon.Hub.Tests;

/// <summary>A hub's HTTP response to a refused client.</summary>
public sealed record Refused(HttpStatusCode Status, string Code, string Reason, string Challenge, string RetryAfter)
{
    public static Task<Refused> AskAsync(HubServer hub, string id, string? token = null, string query = "", string? forwardedFor = null) =>
        AskAsync(hub.Urls[0], id, token, query, forwardedFor);

    /// <summary>Requests a WebSocket upgrade and reads the HTTP response, which WebSocket clients do not expose.</summary>
    public static async Task<Refused> AskAsync(string hub, string id, string? token = null, string query = "", string? forwardedFor = null)
    {
        using HttpClient http = new();
        using HttpRequestMessage request = new(HttpMethod.Get, $"{hub}/?{query}peerId={id}");
        request.Headers.TryAddWithoutValidation("Connection", "Upgrade");
        request.Headers.TryAddWithoutValidation("Upgrade", "websocket");
        request.Headers.TryAddWithoutValidation("Sec-WebSocket-Version", "13");
        request.Headers.TryAddWithoutValidation("Sec-WebSocket-Key", Convert.ToBase64String(new byte[16]));
        if (token is not null)
            request.Headers.TryAddWithoutValidation("Authorization", $"Bearer {token}");
        if (forwardedFor is not null)
            request.Headers.TryAddWithoutValidation("X-Forwarded-For", forwardedFor);
        using HttpResponseMessage answer = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        if (answer.StatusCode == HttpStatusCode.SwitchingProtocols)
            throw new WebSocketException($"{id} was let in");
        JObject problem = JObject.Parse(await answer.Content.ReadAsStringAsync());
        Assert.Equal((int)answer.StatusCode, (int)problem["status"]!);
        return new(
            answer.StatusCode, (string)problem["code"]!, (string)problem["title"]!, answer.Headers.WwwAuthenticate.ToString(),
            answer.Headers.RetryAfter?.ToString() ?? "");
    }
}
