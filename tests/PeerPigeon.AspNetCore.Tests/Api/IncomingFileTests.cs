using System.Security.Cryptography;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore.Tests.Api;

/// <summary>A file is sent to a peer that serves the API, while a client reads its events.</summary>
public sealed class IncomingFileTests : IAsyncLifetime
{
    private static readonly TimeSpan HangGuard = TimeSpan.FromMinutes(1);

    // Large enough to be resumable without a confirmation.
    private static readonly byte[] Content = [.. Enumerable.Range(0, 5_000_000).Select(i => (byte)(i % 251))];

    private TwoPeers _peers = null!;
    private Stream _events = null!;

    public async Task InitializeAsync()
    {
        await (_peers = await TwoPeers.StartAsync()).LinkedAsync();
        await _peers.First.WaitUntilKnownAsync(_peers.Second.PeerId);
        _events = await _peers.Host.Http.GetStreamAsync(new Uri("/api/events", UriKind.Relative));
    }

    public async Task DisposeAsync()
    {
        await _events.DisposeAsync();
        await _peers.DisposeAsync();
    }

    [Fact]
    public async Task File_is_refused_if_the_application_has_no_handler()
    {
        MeshException error = await Assert.ThrowsAsync<MeshException>(() => SendAsync(confirm: true));

        Assert.Contains("does not accept streams", error.Message, StringComparison.Ordinal);
    }

    [Theory, InlineData(true, 0), InlineData(false, 0), InlineData(true, 1000), InlineData(false, 1000)]
    public async Task Application_gets_the_file_and_the_API_reports_it(bool confirm, int resumed)
    {
        using MemoryStream saved = new();
        await saved.WriteAsync(Content.AsMemory(0, resumed));
        (Task<MeshStream> arriving, Task<SentStream> sending) = (NextStreamAsync(), SendAsync(confirm));

        MeshStream stream = await arriving;
        Assert.Equal(resumed, await stream.ResumeAsync(saved));
        await stream.CopyToAsync(saved);

        Assert.True(Content.AsSpan().SequenceEqual(saved.ToArray()));
        Assert.Equal(confirm, (await sending).IsConfirmed);
        JToken line = await EventAsync("stream");
        Assert.Equal((Content.Length, Convert.ToHexStringLower(SHA256.HashData(Content))), ((int)line["size"]!, (string?)line["sha256"]));
    }

    [Fact]
    public async Task Failed_read_is_reported_and_not_confirmed()
    {
        (Task<MeshStream> arriving, Task<SentStream> sending) = (NextStreamAsync(), SendAsync(confirm: true));

        MeshStream stream = await arriving;
        await Assert.ThrowsAsync<MeshException>(async () =>
        {
            await foreach (ReadOnlyMemory<byte> _ in stream.ReadAllAsync())
                stream.Abort("the disk is full");
        });

        await Assert.ThrowsAsync<MeshException>(() => sending);
        Assert.Contains("the disk is full", (string?)(await EventAsync("error"))["message"], StringComparison.Ordinal);
    }

    private Task<MeshStream> NextStreamAsync()
    {
        TaskCompletionSource<MeshStream> next = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _peers.First.StreamReceived += (_, stream) => next.SetResult(stream);
        return next.Task.WaitAsync(HangGuard);
    }

    private async Task<SentStream> SendAsync(bool confirm)
    {
        using MemoryStream file = new(Content);
        return await _peers.Second.SendStreamAsync(_peers.First.PeerId, file, new() { Confirm = confirm });
    }

    private async Task<JToken> EventAsync(string name)
    {
        using CancellationTokenSource guard = new(HangGuard);
        return await System.Net.ServerSentEvents.SseParser.Create(_events).EnumerateAsync(guard.Token)
            .Select(item => ApiHost.Parse(item.Data)).FirstAsync(line => (string?)line["event"] == name, guard.Token);
    }
}
