using System.Globalization;
using Newtonsoft.Json.Linq;
using PeerPigeon.AspNetCore.Tests.Fakes;

namespace PeerPigeon.AspNetCore.Tests.Api;

public sealed class EventStreamTests : IAsyncLifetime
{
    private readonly ManualTime _time = new();
    private ApiFixture _api = null!;

    public async Task InitializeAsync() => _api = await ApiFixture.StartAsync(time: _time);

    public async Task DisposeAsync() => await _api.DisposeAsync();

    [Fact]
    public async Task Event_stream_begins_with_the_status_and_continues_with_live_events()
    {
        using Reader events = await ReadAsync();

        Assert.Equal("status", (string?)(await events.NextAsync()).Event["event"]);
        _api.Hear("hi\nthere");
        JObject message = (await events.NextAsync()).Event;
        Assert.Equal(
            ("message", "hi\nthere", _api.Mesh.PeerId.ToString()),
            ((string?)message["event"], (string?)message["content"], (string?)message["peer"]));
    }

    [Fact]
    public async Task Client_resuming_with_the_last_id_gets_missed_events_exactly_once()
    {
        string last;
        using (Reader events = await ReadAsync())
        {
            await events.NextAsync();
            _api.Hear("one");
            last = (await events.NextAsync()).Id;
        }

        _api.Hear("two");
        _api.Hear("three");
        using Reader again = await ReadAsync(last);

        Assert.Equal("two", (string?)(await again.NextAsync()).Event["content"]);
        Assert.Equal("three", (string?)(await again.NextAsync()).Event["content"]);
        _api.Hear("four");
        Assert.Equal("four", (string?)(await again.NextAsync()).Event["content"]);
    }

    [Fact]
    public async Task Stream_that_broke_before_its_first_event_resumes_from_the_status()
    {
        string last;
        using (Reader events = await ReadAsync())
            last = (await events.NextAsync()).Id;
        _api.Hear("one");

        using Reader again = await ReadAsync(last);

        Assert.Equal("one", (string?)(await again.NextAsync()).Event["content"]);
    }

    [Fact]
    public async Task Resuming_too_late_reports_a_gap_with_the_number_of_lost_events()
    {
        string last;
        using (Reader events = await ReadAsync())
        {
            await events.NextAsync();
            _api.Hear("one");
            last = (await events.NextAsync()).Id;
        }

        for (var i = 0; i < EventHistory.MaxEvents + 5; i++)
            _api.Hear(i.ToString(CultureInfo.InvariantCulture));
        using Reader again = await ReadAsync(last);

        JObject gap = (await again.NextAsync()).Event;
        Assert.Equal(("gap", last, 5), ((string?)gap["event"], (string?)gap["lastEventId"], (int)gap["missed"]!));
        for (var i = 5; i < EventHistory.MaxEvents + 5; i++)
            Assert.Equal(i.ToString(CultureInfo.InvariantCulture), (string?)(await again.NextAsync()).Event["content"]);
        Assert.Equal("status", (string?)(await again.NextAsync()).Event["event"]);
    }

    [Theory]
    [InlineData("not-an-id")]
    [InlineData("17-1")]
    [InlineData("-")]
    public async Task Event_id_from_an_earlier_run_reports_a_gap_of_unknown_size(string last)
    {
        using Reader events = await ReadAsync(last);

        JObject gap = (await events.NextAsync()).Event;
        Assert.Equal(("gap", JTokenType.Null), ((string?)gap["event"], gap["missed"]!.Type));
        Assert.Equal("status", (string?)(await events.NextAsync()).Event["event"]);
    }

    [Fact]
    public async Task Last_event_id_is_read_from_the_query_and_the_header_takes_precedence()
    {
        string last;
        using (Reader events = await ReadAsync())
            last = (await events.NextAsync()).Id;
        _api.Hear("one");
        string later;
        using (Reader again = await ReadAsync(address: $"/api/events?lastEventId={last}"))
        {
            (later, JObject one) = await again.NextAsync();
            Assert.Equal("one", (string?)one["content"]);
        }

        _api.Hear("two");
        using Reader third = await ReadAsync(later, $"/api/events?lastEventId={last}");
        Assert.Equal("two", (string?)(await third.NextAsync()).Event["content"]);
    }

    [Fact]
    public async Task At_the_stream_limit_an_EventSource_is_told_to_retry_and_others_get_503()
    {
        List<Reader> open = [];
        for (var i = 0; i < ServerSentEvents.MaxStreams; i++)
        {
            open.Add(await ReadAsync());
            await open[^1].NextAsync();
        }

        using HttpRequestMessage browser = new(HttpMethod.Get, "/api/events") { Headers = { { "Accept", "text/event-stream" } } };
        using HttpResponseMessage answer = await _api.Host.Http.SendAsync(browser);      // to its end
        Assert.Equal((System.Net.HttpStatusCode.OK, "text/event-stream"), (answer.StatusCode, answer.Content.Headers.ContentType!.MediaType));
        string stream = await answer.Content.ReadAsStringAsync();
        Assert.StartsWith("retry: 10000\ndata: {\"event\":\"error\",", stream, StringComparison.Ordinal);
        Assert.Contains("\"code\":\"busy\"", stream, StringComparison.Ordinal);
        Assert.DoesNotContain("id: ", stream, StringComparison.Ordinal);

        using HttpResponseMessage script = await _api.Host.Http.GetAsync(new Uri("/api/events", UriKind.Relative));
        Assert.Equal(System.Net.HttpStatusCode.ServiceUnavailable, script.StatusCode);
        open.ForEach(reader => reader.Dispose());
    }

    [Fact]
    public void History_is_discarded_when_no_client_returns()
    {
        FakeMesh mesh = new();
        using MeshEventLines events = new(mesh, _time);
        using EventHistory history = new(events, static () => [], _time);
        void Take(NumberedLine line) { }
        string last = history.Subscribe(null, Take)[0].Id;
        history.Unsubscribe(Take);
        _time.Advance(EventHistory.Linger);

        IReadOnlyList<NumberedLine> opening = history.Subscribe(last, Take);

        Assert.Equal("gap", (string?)JObject.Parse(opening[0].Line)["event"]);
    }

    [Fact]
    public void Replies_to_standard_input_commands_are_not_streamed()
    {
        FakeMesh mesh = new();
        using MeshEventLines events = new(mesh, _time);
        using EventHistory history = new(events, static () => [], _time);
        List<string> received = [];
        history.Subscribe(null, line => received.Add(line.Line));

        events.Emit("reply", ("id", 1), ("ok", true));
        events.Emit("error", ("code", "x"), ("message", "y"));

        Assert.Contains("\"event\":\"error\"", Assert.Single(received), StringComparison.Ordinal);
    }

    private async Task<Reader> ReadAsync(string? last = null, string address = "/api/events")
    {
        using HttpRequestMessage request = new(HttpMethod.Get, address);
        if (last is not null)
            request.Headers.Add("Last-Event-ID", last);
        HttpResponseMessage answer = await _api.Host.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        Assert.Equal("text/event-stream", answer.Content.Headers.ContentType!.MediaType);
        return new(new(await answer.Content.ReadAsStreamAsync()));
    }

    private sealed class Reader(StreamReader lines) : IDisposable
    {
        private string _id = "";

        public async Task<(string Id, JObject Event)> NextAsync()
        {
            while (true)
            {
                string line = await lines.ReadLineAsync() ?? throw new EndOfStreamException();
                if (line.StartsWith("id: ", StringComparison.Ordinal))
                    _id = line["id: ".Length..];
                else if (line.StartsWith("data: ", StringComparison.Ordinal))
                    return (_id, (JObject)ApiHost.Parse(line["data: ".Length..]));
            }
        }

        public void Dispose() => lines.Dispose();
    }
}
