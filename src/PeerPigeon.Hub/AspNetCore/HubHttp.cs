using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Akka.Actor;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>
/// The hub's HTTP handlers: those of 1.1.3 (docs/internals/wire-protocol.md, "The hub over HTTP"), health probes, networks and metrics.
/// </summary>
internal sealed class HubHttp(Func<HubGate> gate, TimeProvider time)
{
    private const int LargeResponseBytes = 64 << 10;

    private static readonly TimeSpan LargeResponseTime = TimeSpan.FromMinutes(1);

    public static Task WriteTextAsync(HttpContext http, string type, string text)
    {
        AllowAnyOrigin(http);
        if (HttpMethods.IsOptions(http.Request.Method))
            return Task.CompletedTask;
        http.Response.ContentType = type;
        return http.Response.WriteAsync(text);
    }

    /// <summary>The 404 response at the dashboard path of a hub that has no page.</summary>
    public static Task NoPageAsync(HttpContext http)
    {
        http.Response.StatusCode = StatusCodes.Status404NotFound;
        return WriteTextAsync(
            http, "text/plain",
            "This hub runs without a dashboard. Start 'pigeon hub' with --http-token-file FILE, "
            + "or in your own host call services.AddPeerPigeonDashboard() from the package PeerPigeon.Dashboard.\n");
    }

    public Task HealthAsync(HttpContext http) => AnswerAsync(http, (json, hub, snapshot) =>
    {
        GCMemoryInfo memory = GC.GetGCMemoryInfo();
        json.WriteStartObject();
        json.WriteString("status", "healthy");
        json.WriteString("timestamp", Iso(time.GetUtcNow()));
        json.WriteNumber("uptime", Math.Round((time.GetUtcNow() - hub.StartedAt).TotalSeconds, 3));
        json.WriteBoolean("isHub", hub.Settings.Secret.Length > 0);
        json.WriteNumber("connections", snapshot.Connections);
        json.WriteNumber("peers", snapshot.Connections);
        json.WriteNumber("hubs", snapshot.Hubs.Length);
        json.WriteNumber("networks", snapshot.Networks);
        json.WriteStartObject("memory");
        json.WriteNumber("rss", Environment.WorkingSet);
        json.WriteNumber("heapTotal", memory.TotalCommittedBytes);
        json.WriteNumber("heapUsed", GC.GetTotalMemory(forceFullCollection: false));
        json.WriteNumber("external", 0);
        json.WriteNumber("arrayBuffers", 0);
        json.WriteEndObject();
        json.WriteEndObject();
        return true;
    });

    /// <summary>Liveness probe: 200 while the hub actor responds, otherwise 503.</summary>
    public Task LiveAsync(HttpContext http) => HealthAsync(http, "live", static _ => true);

    /// <summary>Readiness probe: 200 while new sessions are accepted, otherwise 503.</summary>
    public Task ReadyAsync(HttpContext http) => HealthAsync(http, "ready", static hub => !hub.IsStopping && hub.IsInCluster);

    public Task HubsAsync(HttpContext http) => AnswerAsync(http, (json, _, snapshot) =>
    {
        json.WriteStartObject();
        json.WriteString("timestamp", Iso(time.GetUtcNow()));
        json.WriteNumber("totalHubs", snapshot.Hubs.Length);
        json.WriteStartArray("hubs");
        foreach (RegisteredHub hub in snapshot.Hubs)
        {
            json.WriteStartObject();
            json.WriteString("peerId", hub.PeerId.ToString());
            json.WriteNumber("registeredAt", hub.RegisteredAt.ToUnixTimeMilliseconds());
            json.WriteNumber("lastActivity", hub.RegisteredAt.ToUnixTimeMilliseconds());
            json.WriteString("networkName", hub.Network.Value);
            json.WritePropertyName("data");
            json.WriteRawValue(hub.Data.Utf8.Span);
            json.WriteNumber("connectedAt", hub.ConnectedAt.ToUnixTimeMilliseconds());
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteEndObject();
        return true;
    });

    public Task NetworksAsync(HttpContext http) => AnswerAsync(http, static hub => hub.GetNetworksAsync(), (json, _, networks) =>
    {
        json.WriteStartArray();
        foreach (NetworkListing network in networks)
            Write(json, network);
        json.WriteEndArray();
        return true;
    });

    public Task NetworkAsync(HttpContext http) => AnswerAsync(http, static hub => hub.GetNetworksAsync(), (json, _, networks) =>
    {
        string asked = LastSegment(http);
        NetworkListing? network = networks.FirstOrDefault(listed => listed.Name.Value == asked);
        if (network is null)
            return false;
        Write(json, network);
        return true;
    });

    public async Task MetricsAsync(HttpContext http)
    {
        HubGate hub = gate();
        if (await TryAsync(hub, static hub => hub.GetSnapshotAsync(), http) is { } snapshot)
            await WriteTextAsync(http, "text/plain; version=0.0.4", HubMetrics.Write(hub, snapshot));
    }

    private async Task HealthAsync(HttpContext http, string healthyStatus, Func<HubGate, bool> isHealthy)
    {
        HubGate hub = gate();
        string status = isHealthy(hub) ? healthyStatus : hub.IsStopping ? "stopping" : "joining";      // joining the cluster
        if (status == healthyStatus && !await RespondsAsync(hub))
            status = "wedged";
        http.Response.StatusCode = status == healthyStatus ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable;
        await WriteTextAsync(http, "application/json", $$"""{"status":"{{status}}"}""");
    }

    private static async Task<bool> RespondsAsync(HubGate hub)
    {
        try
        {
            await hub.GetSnapshotAsync();
            return true;
        }
        catch (AskTimeoutException)
        {
            return false;
        }
    }

    // Returns null, after writing a 503 response, if the hub actor does not respond.
    private static async Task<T?> TryAsync<T>(HubGate hub, Func<HubGate, Task<T>> ask, HttpContext http)
        where T : class
    {
        try
        {
            return await ask(hub);
        }
        catch (AskTimeoutException)
        {
            http.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            await WriteTextAsync(
                http, "application/problem+json", """{"title":"the hub does not answer; see /health/live","status":503,"code":"busy"}""");
            return null;
        }
    }

    // Uses the raw request target: routing does not decode %2F, so an encoded slash would look like a name that contains "%2F".
    private static string LastSegment(HttpContext http)
    {
        string path = http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget.Split('?', 2)[0];
        return Uri.UnescapeDataString(path[(path.LastIndexOf('/') + 1)..]);
    }

    // If `write` returns false, the response is 404.
    private Task AnswerAsync(HttpContext http, Func<Utf8JsonWriter, HubGate, HubSnapshot, bool> write) =>
        AnswerAsync(http, static hub => hub.GetSnapshotAsync(), write);

    private async Task AnswerAsync<T>(HttpContext http, Func<HubGate, Task<T>> ask, Func<Utf8JsonWriter, HubGate, T, bool> write)
        where T : class
    {
        AllowAnyOrigin(http);
        if (HttpMethods.IsOptions(http.Request.Method))
            return;
        HubGate hub = gate();
        if (await TryAsync(hub, ask, http) is not { } answer)
            return;
        ArrayBufferWriter<byte> body = new();
        using (Utf8JsonWriter json = new(body))
        {
            if (!write(json, hub, answer))
            {
                NotFound(json);
                http.Response.StatusCode = StatusCodes.Status404NotFound;
            }
        }

        // A slow reader keeps the body in memory, so large ones are limited in number and time.
        bool isLarge = body.WrittenCount > LargeResponseBytes;
        using HubMemory.LargeBuffer? room = isLarge ? hub.Memory.TryReserve(AddressKey.Of(http.Connection.RemoteIpAddress?.ToString())) : null;
        if (isLarge && room is null)
        {
            hub.Counters.Refuse(Refusal.Memory);
            await HubProblem.WriteAsync(
                http, StatusCodes.Status503ServiceUnavailable, Refusal.Memory, "too many large responses are being sent (limits.memory); try again",
                TimeSpan.FromSeconds(1));
            return;
        }

        using CancellationTokenSource? timeout = isLarge ? new(LargeResponseTime, time) : null;
        http.Response.ContentType = http.Response.StatusCode == StatusCodes.Status404NotFound ? "application/problem+json" : "application/json";
        http.Response.ContentLength = body.WrittenCount;
        try
        {
            await http.Response.Body.WriteAsync(body.WrittenMemory, timeout?.Token ?? default);
        }
        catch (OperationCanceledException)
        {
            http.Abort();
        }
    }

    // An unlisted network gets the same response as one that does not exist.
    private static void NotFound(Utf8JsonWriter json)
    {
        json.WriteStartObject();
        json.WriteString("title", "no such network is listed");
        json.WriteNumber("status", StatusCodes.Status404NotFound);
        json.WriteString("code", "unknown_network");
        json.WriteEndObject();
    }

    private static void Write(Utf8JsonWriter json, NetworkListing network)
    {
        json.WriteStartObject();
        json.WriteString("name", network.Name.Value);
        json.WriteNumber("peers", network.Peers);
        json.WriteNumber("active", network.Active);
        json.WriteNumber("fallback", network.Fallback);
        json.WriteEndObject();
    }

    private static string Iso(DateTimeOffset at) => at.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    private static void AllowAnyOrigin(HttpContext http)
    {
        http.Response.Headers.AccessControlAllowOrigin = "*";
        if (!HttpMethods.IsOptions(http.Request.Method))
            return;
        http.Response.Headers.AccessControlAllowMethods = "GET, POST, OPTIONS";
        http.Response.Headers.AccessControlAllowHeaders = "Content-Type, Authorization";
    }
}

/// <summary>Formats the hub's counters as Prometheus text. Network names are left out, because some are unlisted.</summary>
internal static class HubMetrics
{
    public static string Write(HubGate hub, HubSnapshot snapshot)
    {
        StringBuilder text = new();
        WriteMetric(text, "sessions", "gauge", "Accepted sessions.", snapshot.Connections);
        WriteMetric(text, "networks", "gauge", "Networks with at least one peer.", snapshot.Networks);
        WriteMetric(text, "relayed_total", "counter", "Signals and goodbyes forwarded to another session.", hub.Counters.Relayed);
        WriteMetric(text, "introduced_total", "counter", "Introductions sent.", hub.Counters.Introduced);
        WriteMetric(text, "taken_over_total", "counter", "Sessions replaced by a second socket with the same id.", hub.Counters.TakenOver);
        WriteMetric(text, "counts_pushed_total", "counter", "network-counts messages sent.", hub.Counters.CountsPushed);
        WriteMetric(text, "counts_coalesced_total", "counter", "Count updates delayed by counts-interval.", hub.Counters.CountsCoalesced);
        WriteMetric(text, "contacts_forgotten_total", "counter", "Contacts evicted by introductions.contacts.", hub.Counters.ContactsForgotten);
        WriteMetric(text, "unlisted_forgotten_total", "counter", "Names evicted by limits.unlisted-names.", hub.Counters.UnlistedForgotten);
        TraversalCounters traversal = hub.Counters.Traversal;
        WriteMetric(text, "stun_responses_total", "counter", "STUN requests answered.", traversal.StunResponses);
        WriteMetric(text, "relay_connections", "gauge", "Open relay connections.", traversal.RelayConnections);
        WriteMetric(text, "relay_bytes_total", "counter", "Bytes relayed.", traversal.RelayBytes);
        WriteMetric(text, "relay_throttled_total", "counter", "Relay frames that waited for a rate limit.", traversal.RelayThrottled);
        WriteHeader(text, "relay_dropped_total", "counter", "Relay frames dropped, by reason.");
        foreach ((RelayDrop reason, string name) in TraversalCounters.DropReasons)
            text.Append(CultureInfo.InvariantCulture, $"peerpigeon_hub_relay_dropped_total{{reason=\"{name}\"}} {traversal.Dropped(reason)}\n");
        WriteHeader(text, "refused_total", "counter", "Refusals, by reason.");
        foreach ((string reason, long count) in hub.Counters.Refused)
            text.Append(CultureInfo.InvariantCulture, $"peerpigeon_hub_refused_total{{reason=\"{reason}\"}} {count}\n");
        return text.ToString();
    }

    private static void WriteMetric(StringBuilder text, string name, string type, string help, long value)
    {
        WriteHeader(text, name, type, help);
        text.Append(CultureInfo.InvariantCulture, $"peerpigeon_hub_{name} {value}\n");
    }

    private static void WriteHeader(StringBuilder text, string name, string type, string help) =>
        text.Append(CultureInfo.InvariantCulture, $"# HELP peerpigeon_hub_{name} {help}\n# TYPE peerpigeon_hub_{name} {type}\n");
}
