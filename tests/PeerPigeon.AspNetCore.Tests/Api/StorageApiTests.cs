using System.Text;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore.Tests.Api;

/// <summary>The document routes of the HTTP API, on a real peer.</summary>
[Trait("Tier", "Commit")]
public sealed class StorageApiTests : IAsyncLifetime
{
    private static readonly TimeSpan Hang = TimeSpan.FromSeconds(60);
    private TwoPeers _peers = null!;

    public async Task InitializeAsync() => _peers = await TwoPeers.StartOwnersAsync();

    public async Task DisposeAsync() => await _peers.DisposeAsync();

    [Fact]
    public async Task A_document_is_written_read_listed_and_deleted()
    {
        string owner = $"{_peers.First.PeerId}";
        (HttpResponseMessage written, JToken document) = await SendAsync(
            "PUT", "/api/storage/notes%2Ftoday?space=public", 200, """{"text":"2027-01-01T00:00:00Z"}""");

        Assert.Equal(
            ["name", "value", "space", "writer", "timestamp", "version", "networkName", "verified"],
            ((JObject)document).Properties().Select(property => property.Name));
        Assert.Equal(
            [$"@{owner}/notes/today", "public", owner, "gaming", "True"],
            ((string[])["name", "space", "writer", "networkName", "verified"]).Select(field => document[field]!.ToString()));
        Assert.Equal("2027-01-01T00:00:00Z", (string?)document["value"]!["text"]);
        Assert.Equal($"\"{document["version"]}\"", written.Headers.ETag!.Tag);

        (HttpResponseMessage read, JToken same) = await SendAsync("GET", "/api/storage/notes%2Ftoday", 200);
        Assert.Equal((written.Headers.ETag, true), (read.Headers.ETag, JToken.DeepEquals(document, same)));
        Assert.True(JToken.DeepEquals(document, (await SendAsync("GET", $"/api/storage/notes/today?owner={owner}", 200)).Body));
        Assert.True(JToken.DeepEquals(document, (await SendAsync("GET", $"/api/storage/%40{owner}%2Fnotes%2Ftoday", 200)).Body));

        JToken next = (await SendAsync("PUT", "/api/storage/notes%2Fnext?space=public", 200, "1")).Body;
        JToken changed = (await SendAsync("PUT", "/api/storage/notes%2Fnext", 200, "2")).Body;
        Assert.Equal(
            $$"""[{"writer":"{{owner}}","timestamp":{{next["timestamp"]}}}]""", JsonText.Of(changed["history"]!));
        await SendAsync("DELETE", "/api/storage/notes%2Fnext", 200);

        Assert.Equal(
            $$"""{"documents":[{"name":"@{{owner}}/notes/today","space":"public","writer":"{{owner}}","timestamp":{{document["timestamp"]}},"version":"{{document["version"]}}","bytes":31,"arrived":31,"isReadable":true}],"next":null,"pending":2,"unreadable":0,"networkName":"gaming"}""",
            JsonText.Of((await SendAsync("GET", "/api/storage", 200)).Body));

        Assert.Equal("""{"deleted":true}""", JsonText.Of((await SendAsync("DELETE", "/api/storage/notes%2Ftoday", 200)).Body));
        Assert.Equal("""{"deleted":false}""", JsonText.Of((await SendAsync("DELETE", "/api/storage/notes%2Ftoday", 200)).Body));
        Assert.Equal(MeshErrors.NotFound, (string?)(await SendAsync("GET", "/api/storage/notes%2Ftoday", 404)).Body["code"]);
    }

    [Theory]
    [InlineData("a b")]
    [InlineData("a//b/")]
    [InlineData("100%25")]
    [InlineData("?x=1&y#z")]
    [InlineData("ä🕊+")]
    public async Task A_name_is_encoded_as_encodeURIComponent_does(string name)
    {
        string path = $"/api/storage/{Uri.EscapeDataString(name)}";

        Assert.Equal(name, (string?)(await SendAsync("PUT", $"{path}?space=shared", 200, "null")).Body["name"]);
        Assert.Equal(JTokenType.Null, (await SendAsync("GET", path, 200)).Body["value"]!.Type);
        Assert.True((bool)(await SendAsync("DELETE", path, 200)).Body["deleted"]!);
    }

    [Fact]
    public async Task Conditional_write_reports_a_conflict_when_the_version_changed()
    {
        string first = await VersionAsync("PUT", "1", 200, ifNoneMatch: "*");
        await VersionAsync("PUT", "2", 412, ifNoneMatch: "*");
        string second = await VersionAsync("PUT", "2", 200, ifMatch: $"\"{first}\"");
        await VersionAsync("PUT", "3", 412, ifMatch: $"\"{first}\"");
        string third = await VersionAsync("PUT", "3", 200, ifMatch: "*");

        await VersionAsync("GET", null, 200, ifNoneMatch: $"\"{second}\"");
        await VersionAsync("GET", null, 304, ifNoneMatch: $"\"{third}\"");
        await VersionAsync("GET", null, 304, ifNoneMatch: $"\"{second}\", W/\"{third}\"");
        await VersionAsync("HEAD", null, 200);

        await VersionAsync("DELETE", null, 412, ifMatch: $"\"{second}\"");
        await VersionAsync("DELETE", null, 200, ifMatch: $"W/\"{third}\"");
        await VersionAsync("DELETE", null, 412, ifMatch: $"\"{third}\"");
        await VersionAsync("PUT", "4", 412, ifMatch: "*");
    }

    [Theory]
    [InlineData("PUT", "If-Match", "0123456789abcdef")]
    [InlineData("PUT", "If-None-Match", "a")]
    [InlineData("DELETE", "If-Match", "\"a")]
    [InlineData("DELETE", "If-Match", "")]
    public async Task Malformed_condition_is_refused_and_nothing_is_written(string method, string header, string value)
    {
        await SendAsync("PUT", "/api/storage/doc", 200, "1");
        using HttpRequestMessage request = new(new HttpMethod(method), "/api/storage/doc") { Content = new StringContent("2") };
        request.Headers.TryAddWithoutValidation(header, value);

        using HttpResponseMessage answer = await _peers.Host.Http.SendAsync(request);

        Assert.Equal(400, (int)answer.StatusCode);
        Assert.Equal(MeshErrors.BadCommand, (string?)ApiHost.Parse(await answer.Content.ReadAsStringAsync())["code"]);
        Assert.Equal(1, (int)(await SendAsync("GET", "/api/storage/doc", 200)).Body["value"]!);
    }

    [Fact]
    public async Task Listing_is_paged_and_ignores_empty_parameters()
    {
        foreach (string name in (string[])["item%2F3", "item%2F1", "other", "item%2F2"])
            await SendAsync("PUT", $"/api/storage/{name}?space={(name == "item%2F2" ? "public" : "shared")}", 200, "1");

        List<string> names = [];
        for (string? next = ""; next is not null;)
        {
            JToken page = (await SendAsync("GET", $"/api/storage?prefix=item%2F&owner=&space=&after={Uri.EscapeDataString(next)}&limit=2", 200)).Body;
            names.AddRange(page["documents"]!.Select(document => (string)document["name"]!));
            next = (string?)page["next"];
        }

        Assert.Equal(["item/1", $"@{_peers.First.PeerId}/item/2", "item/3"], names);
        Assert.Equal(3, (await SendAsync("GET", "/api/storage?space=shared", 200)).Body["documents"]!.Count());
        Assert.Single((await SendAsync("GET", $"/api/storage?owner={_peers.First.PeerId}&limit=", 200)).Body["documents"]!);
        Assert.Empty((await SendAsync("GET", $"/api/storage?owner={_peers.Second.PeerId}", 200)).Body["documents"]!);
    }

    [Theory]
    [InlineData("GET", "/api/storage?limit=0", 400, MeshErrors.BadCommand)]
    [InlineData("GET", "/api/storage?limit=1001", 400, MeshErrors.BadCommand)]
    [InlineData("GET", "/api/storage?limit=many", 400, MeshErrors.BadCommand)]
    [InlineData("GET", "/api/storage?space=secret", 400, MeshErrors.BadCommand)]
    [InlineData("GET", "/api/storage?owner=me", 400, MeshErrors.BadPeerId)]
    [InlineData("GET", "/api/storage?after=%01", 400, MeshErrors.BadKey)]
    [InlineData("GET", "/api/storage?watch=perhaps", 400, MeshErrors.BadCommand)]
    [InlineData("GET", "/api/storage/a%FFb", 400, MeshErrors.BadKey)]
    [InlineData("GET", "/api/storage/doc?owner=", 400, MeshErrors.BadPeerId)]
    [InlineData("PUT", "/api/storage/doc?space=everybody", 400, MeshErrors.BadCommand)]
    [InlineData("PUT", "/api/storage/%40bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb%2Fdoc", 403, MeshErrors.NotOwner)]
    [InlineData("PUT", "/api/storage", 405, MeshErrors.NotFound)]
    public async Task Invalid_operations_are_refused_with_a_specific_error(string method, string path, int status, string code)
    {
        JToken problem = (await SendAsync(method, path, status, method == "PUT" ? "1" : null)).Body;

        Assert.Equal(code, (string?)problem["code"]);
        Assert.NotEmpty((string)problem["detail"]!);
    }

    [Fact]
    public async Task A_frozen_document_keeps_its_value_and_one_that_is_too_large_is_refused()
    {
        await SendAsync("PUT", "/api/storage/born?space=frozen", 200, "1990");
        Assert.Equal(MeshErrors.Frozen, (string?)(await SendAsync("PUT", "/api/storage/born", 409, "1991")).Body["code"]);
        Assert.Equal(MeshErrors.TooLarge, (string?)(await SendAsync("PUT", "/api/storage/long", 413, $"\"{new string('x', 5 << 20)}\"")).Body["code"]);
        Assert.Equal(MeshErrors.BadContent, (string?)(await SendAsync("PUT", "/api/storage/half", 400, "{\"a\":")).Body["code"]);
    }

    [Fact]
    public async Task Changes_are_streamed_as_they_happen()
    {
        await SendAsync("PUT", "/api/storage/list%2Fmilk?space=shared", 200, "1");
        using Changes changes = await WatchAsync("/api/storage?watch=true&prefix=list%2F");

        await SendAsync("PUT", "/api/storage/elsewhere?space=shared", 200, "1");
        Assert.Equal(MeshErrors.Conflict, (string?)(await SendAsync("PUT", "/api/storage/list%2Fmilk", 409, "\"secret\"")).Body["code"]);
        JToken written = (await SendAsync("PUT", "/api/storage/list%2Fmilk?space=shared", 200, "2")).Body;
        JObject change = await changes.NextAsync();
        Assert.Equal(["name", "document", "isDeleted"], change.Properties().Select(property => property.Name));
        Assert.Equal(("list/milk", false), ((string?)change["name"], (bool)change["isDeleted"]!));
        Assert.True(JToken.DeepEquals(written, change["document"]), $"{change}");

        await SendAsync("DELETE", "/api/storage/list%2Fmilk", 200);
        Assert.Equal("""{"name":"list/milk","document":null,"isDeleted":true}""", JsonText.Of(await changes.NextAsync()));
    }

    [Fact]
    public async Task Disconnected_client_frees_its_stream_slot()
    {
        List<Changes> open = [];
        for (var i = 0; i < ServerSentEvents.MaxStreams; i++)
            open.Add(await WatchAsync("/api/storage?watch=true"));
        Assert.Equal(MeshErrors.Busy, (string?)(await SendAsync("GET", "/api/storage?watch=true", 503)).Body["code"]);
        Assert.Equal(MeshErrors.Busy, (string?)(await SendAsync("GET", "/api/events", 503)).Body["code"]);

        open[0].Dispose();

        open.Add(await Polling.UntilAsync(async () => await TryWatchAsync("/api/storage?watch=true"), Hang, "place"));
        open.ForEach(changes => changes.Dispose());
    }

    [Fact]
    public async Task Private_document_is_readable_by_granted_peers()
    {
        await _peers.LinkedAsync();
        string path = "/api/storage/diary", reader = $"{_peers.Second.PeerId}", name = (string)(await SendAsync("PUT", path, 200, "1")).Body["name"]!;
        Assert.Equal(MeshErrors.BadCommand, (string?)(await SendAsync("POST", path, 400)).Body["code"]);
        Assert.Equal(MeshErrors.BadCommand, (string?)(await SendAsync("POST", $"{path}?grant={reader}&revoke={reader}", 400)).Body["code"]);
        Assert.Equal(MeshErrors.BadPeerId, (string?)(await SendAsync("POST", $"{path}?grant=", 400)).Body["code"]);
        Assert.Equal(MeshErrors.NotFound, (string?)(await SendAsync("POST", $"/api/storage/none?grant={reader}", 404)).Body["code"]);

        // Its key comes with the announcement of the other peer, which may follow the link.
        JToken granted = await Polling.UntilAsync(async () => await TryGrantAsync($"{path}?grant={reader}"), Hang, "key of the reader");

        Assert.Contains(reader, granted["readers"]!.Values<string>());
        Assert.Equal("1", await Polling.UntilAsync(async () => await ReadAtSecondAsync(name), Hang, "document at the reader"));
        Assert.DoesNotContain(reader, (await SendAsync("POST", $"{path}?revoke={reader}", 200)).Body["readers"]!.Values<string>());
    }

    // A frame on another site would use up a stream slot and show nothing.
    [Theory]
    [InlineData("/api/storage?watch=true", 403)]
    [InlineData("/api/storage", 200)]
    public async Task Cross_site_navigation_can_open_the_list_but_not_a_stream(string path, int status)
    {
        using HttpRequestMessage request = new(HttpMethod.Get, path)
        {
            Headers = { { "Sec-Fetch-Site", "cross-site" }, { "Sec-Fetch-Mode", "navigate" }, { "Sec-Fetch-Dest", "document" } },
        };

        using HttpResponseMessage answer = await _peers.Host.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);

        Assert.Equal(status, (int)answer.StatusCode);
    }

    private async Task<string> VersionAsync(string method, string? body, int status, string? ifMatch = null, string? ifNoneMatch = null)
    {
        using HttpRequestMessage request = new(new HttpMethod(method), "/api/storage/count?space=shared");
        if (body is not null)
            request.Content = new StringContent(body, Encoding.UTF8);
        if (ifMatch is not null)
            request.Headers.TryAddWithoutValidation("If-Match", ifMatch);
        if (ifNoneMatch is not null)
            request.Headers.TryAddWithoutValidation("If-None-Match", ifNoneMatch);
        using HttpResponseMessage answer = await _peers.Host.Http.SendAsync(request);
        string text = await answer.Content.ReadAsStringAsync();
        Assert.True(status == (int)answer.StatusCode, $"{(int)answer.StatusCode}: {text}");
        if (status == 412)
            Assert.Equal(MeshErrors.Conflict, (string?)ApiHost.Parse(text)["code"]);
        return answer.Headers.ETag?.Tag.Trim('"') ?? "";
    }

    private async Task<JToken?> TryGrantAsync(string path)
    {
        using HttpResponseMessage answer = await _peers.Host.Http.PostAsync(new Uri(path, UriKind.Relative), content: null);
        return answer.IsSuccessStatusCode ? ApiHost.Parse(await answer.Content.ReadAsStringAsync()) : null;
    }

    private async Task<string?> ReadAtSecondAsync(string name)
    {
        try
        {
            return (await _peers.Second.Storage.GetAsync(name))?.Value.ToString();
        }
        catch (MeshException refused) when (refused.Code == MeshErrors.NotReadable)
        {
            return null;
        }
    }

    private async Task<Changes> WatchAsync(string path) => await TryWatchAsync(path) ?? throw new InvalidOperationException("there is no place");

    private async Task<Changes?> TryWatchAsync(string path)
    {
        HttpResponseMessage answer = await _peers.Host.Http.GetAsync(new Uri(path, UriKind.Relative), HttpCompletionOption.ResponseHeadersRead);
        if (!answer.IsSuccessStatusCode)
        {
            answer.Dispose();
            return null;
        }

        Assert.Equal("text/event-stream", answer.Content.Headers.ContentType!.MediaType);
        return new(new(await answer.Content.ReadAsStreamAsync()));
    }

    private Task<(HttpResponseMessage Answer, JToken Body)> SendAsync(string method, string path, int status, string? body = null) =>
        _peers.Host.SendAsync(method, path, status, body);

    private sealed class Changes(StreamReader lines) : IDisposable
    {
        public async Task<JObject> NextAsync()
        {
            while (true)
            {
                string line = await lines.ReadLineAsync().WaitAsync(Hang) ?? throw new EndOfStreamException();
                if (line.StartsWith("data: ", StringComparison.Ordinal))
                    return (JObject)ApiHost.Parse(line["data: ".Length..]);
            }
        }

        public void Dispose() => lines.Dispose();
    }
}
