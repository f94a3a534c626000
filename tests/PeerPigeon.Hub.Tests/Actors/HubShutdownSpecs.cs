using Akka.Actor;
using PeerPigeon.Transport;

namespace PeerPigeon.Hub.Tests;

/// <summary>Every connection and request to a stopping hub gets an answer.</summary>
public sealed class HubShutdownSpecs
{
    private static readonly TimeSpan HangGuard = TimeSpan.FromMinutes(1);

    [Fact]
    public void Client_is_refused_after_the_actor_system_terminated()
    {
        using VirtualHub hub = new();
        hub.Time.Terminate();
        VirtualClient late = new(HubClient.Name(1), hub);
        Assert.Equal((1000, "Server shutting down"), late.Closed);
        Assert.True(late.Session.OnMessageAsync("{}"u8.ToArray(), isBinary: false).AsTask().IsCompletedSuccessfully);
        Assert.Equal(1, hub.Gate.Counters.Of(Refusal.Stopping));
    }

    [Fact]
    public async Task Client_is_refused_when_it_connects_while_an_empty_hub_stops()
    {
        using ActorSystem system = ActorSystem.Create("hubs", "akka.loglevel = WARNING");
        HubGate hub = HubGate.Start(system, HubSettings.Default, new Random(1), "first");
        List<Task> stops = [];
        List<CloseRecordingSocket> doors = [];
        Race.Run(
            300,
            _ => stops.Add(hub.StopAsync()),
            round =>
            {
                doors.Add(new CloseRecordingSocket());
                hub.Open(HubClient.Name(round), doors[^1]);
            },
            round => hub = HubGate.Start(system, HubSettings.Default, new Random(1), $"after-{round}"));
        await Task.WhenAll(stops).WaitAsync(HangGuard);
        foreach (CloseRecordingSocket door in doors)
            Assert.Equal((1000, "Server shutting down"), await door.Closed.WaitAsync(HangGuard));
    }

    [Fact]
    public async Task Second_stop_call_waits_for_the_hub_to_stop()
    {
        using VirtualHub hub = new();
        VirtualClient client = hub.Join(HubClient.Name(1), "gaming");
        Task first = hub.Gate.StopAsync(), second = hub.Gate.StopAsync();
        Assert.False(second.IsCompleted);
        hub.Time.RunUntilIdle();
        Assert.Equal((1000, "Server shutting down"), client.Closed);
        await Task.WhenAll(first, second).WaitAsync(HangGuard);
    }

    // Akka.NET logs only the first ten dead letters, so those of an embedded hub would hide the application's own.
    [Fact]
    public async Task Closing_sessions_and_stopping_cause_no_dead_letters()
    {
        using VirtualHub hub = new();
        List<object> undelivered = hub.RecordDeadLetters();
        VirtualClient[] clients = [.. Enumerable.Range(1, 6).Select(number => hub.Join(HubClient.Name(number), $"room-{number % 3}"))];

        Task stopped = hub.Gate.StopAsync();
        hub.Time.RunUntilIdle();
        foreach (VirtualClient client in clients)
            client.Break();
        await stopped.WaitAsync(HangGuard);

        Assert.Empty(undelivered);
    }

    [Fact]
    public async Task Query_fails_when_the_actor_system_terminates()
    {
        using VirtualHub hub = new();
        Task<HubSnapshot> asked = hub.Gate.GetSnapshotAsync();
        Task stopped = hub.Gate.StopAsync();
        hub.Time.Terminate();
        await Assert.ThrowsAsync<AskTimeoutException>(() => asked.WaitAsync(HangGuard));
        await stopped.WaitAsync(HangGuard);
    }

    [Fact]
    public void Failed_hub_closes_its_sessions_and_accepts_new_ones()
    {
        using VirtualHub hub = new();
        VirtualClient first = hub.Join(HubClient.Name(1), "gaming");
        hub.Fail();
        Assert.Equal((1011, "Session ended"), first.Closed);
        Assert.Equal(0, hub.Gate.Counters.Sessions);

        VirtualClient again = hub.Join(HubClient.Name(1), "gaming");
        Assert.Null(again.Closed);
        Assert.Equal(1, hub.Gate.Counters.Sessions);
        Assert.Equal(1, hub.Snapshot.Connections);
    }

    /// <summary>A socket that only reports when it is closed.</summary>
    private sealed class CloseRecordingSocket : IHubSocket
    {
        private readonly TaskCompletionSource<(int Code, string Reason)> _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<(int Code, string Reason)> Closed => _closed.Task;

        public string? RemoteAddress => null;

        public long PendingBytes => 0;

        public SendOutcome TrySend(ReadOnlyMemory<byte> utf8) => SendOutcome.Sent;

        public void Ping()
        {
        }

        public void Close(int code, string reason) => _closed.TrySetResult((code, reason));
    }
}
