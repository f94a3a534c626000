using Microsoft.Extensions.Hosting;
using Newtonsoft.Json.Linq;
using static PeerPigeon.Actors.Tests.HostedNetwork;

namespace PeerPigeon.Actors.Tests;

/// <summary>What an application may do inside its event handlers.</summary>
[Trait("Tier", "Commit")]
public sealed class HostedHandlerTests : IAsyncLifetime
{
    private HostedNetwork _network = null!;
    private IPeerPigeonMesh _one = null!;
    private IPeerPigeonMesh _other = null!;

    public async Task InitializeAsync()
    {
        _network = await HostedNetwork.StartAsync();
        _one = Of(await _network.HostAsync());
        _other = await _network.JoinAsync(_one);
    }

    public async Task DisposeAsync() => await _network.DisposeAsync();

    public static TheoryData<string, Action<IPeerPigeonMesh, Action>, Func<IPeerPigeonMesh, IPeerPigeonMesh, Task>> Events => new()
    {
        { "MessageReceived", (mesh, handle) => mesh.MessageReceived += (_, _) => handle(), (from, _) => from.SendMessageAsync("x") },
        { "BinaryReceived", (mesh, handle) => mesh.BinaryReceived += (_, _) => handle(), (from, to) => from.SendBinaryAsync(to.PeerId, new byte[3]) },
        { "StreamReceived", (mesh, handle) => mesh.StreamReceived += (_, _) => handle(),
            (from, to) => from.SendStreamAsync(to.PeerId, new MemoryStream(new byte[3]), new() { Confirm = false }) },
        { "StatusChanged", (mesh, handle) => mesh.StatusChanged += (_, _) => handle(), (_, to) => Task.Run(() => to.SetAllowGlobalFallback(false)) },
        { "PeerDisconnected", (mesh, handle) => mesh.PeerDisconnected += (_, _) => handle(), (from, _) => from.DisconnectAsync() },
        { "a subscription", (mesh, handle) => mesh.Dht.SubscribeAsync("key", _ => handle()).Wait(HangGuard), (from, _) => from.Dht.PutAsync("key", 1) },
    };

    [Theory, MemberData(nameof(Events))]
    public async Task Handler_can_await_any_mesh_call_without_a_deadlock(
        string name, Action<IPeerPigeonMesh, Action> subscribe, Func<IPeerPigeonMesh, IPeerPigeonMesh, Task> cause)
    {
        var told = 0;
        var caused = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var answers = new TaskCompletionSource<string[]>(TaskCreationOptions.RunContinuationsAsynchronously);
        subscribe(_other, () =>
        {
            if (Interlocked.Increment(ref told) > 1)
                return;
            // The calls include a disconnect, which would abort a stream that is still being sent.
            _ = Wait(() => caused.Task);
            bool isAlone = name == "PeerDisconnected";
            answers.TrySetResult(
            [
                .. Calls(_other, _one, isAlone).Where(call => !Wait(call.Call)).Select(call => call.Name),
            ]);
        });

        await cause(_one, _other).WaitAsync(HangGuard);
        caused.SetResult();

        Assert.Empty(await answers.Task.WaitAsync(HangGuard));
    }

    [Fact]
    public async Task Two_handlers_that_reply_to_each_other_and_wait_do_not_deadlock()
    {
        const int Rounds = 300;
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var rounds = 0;
        _one.MessageReceived += (_, message) =>
        {
            if (Interlocked.Increment(ref rounds) < Rounds)
                _one.SendMessageAsync($"{message.Content}").Wait(HangGuard);
            else
                done.TrySetResult();
        };
        _other.MessageReceived += (_, message) => _other.SendMessageAsync($"{message.Content}").Wait(HangGuard);

        // Enough traffic to congest both links.
        await Task.WhenAll(Enumerable.Range(0, 50).Select(_ => _one.SendMessageAsync(new('x', 50_000)))).WaitAsync(HangGuard);

        await done.Task.WaitAsync(HangGuard);
    }

    [Fact]
    public async Task Slow_reader_gets_every_message_in_order()
    {
        const int Messages = 500, Late = 100;
        await using IAsyncEnumerator<MeshMessage> reader = _other.ReadMessagesAsync(capacity: 2).GetAsyncEnumerator();
        ValueTask<bool> first = reader.MoveNextAsync();       // it receives the messages that arrive from now on
        var isLate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        async Task SendAsync()
        {
            for (var i = 0; i < Messages; i++)
            {
                await _one.SendMessageAsync($"{i}");
                if (i == Late)
                    isLate.SetResult();
            }
        }

        Task sending = SendAsync();
        await isLate.Task.WaitAsync(HangGuard);
        List<int> read = [];
        for (bool isThere = await first.AsTask().WaitAsync(HangGuard); isThere; isThere = read.Count < Messages
            && await reader.MoveNextAsync().AsTask().WaitAsync(HangGuard))
            read.Add(reader.Current.GetContent<int>());

        await sending.WaitAsync(HangGuard);
        Assert.Equal(Enumerable.Range(0, Messages), read);
    }

    [Fact]
    public async Task Message_stream_ends_when_the_host_stops()
    {
        IHost host = await _network.HostAsync();
        IPeerPigeonMesh mesh = Of(host);
        IAsyncEnumerator<MeshMessage> reader = mesh.ReadMessagesAsync().GetAsyncEnumerator();
        ValueTask<bool> next = reader.MoveNextAsync();

        await host.StopAsync().WaitAsync(HangGuard);

        Assert.False(await next.AsTask().WaitAsync(HangGuard));
        await reader.DisposeAsync();
    }

    private static (string Name, Func<Task> Call)[] Calls(IPeerPigeonMesh mesh, IPeerPigeonMesh to, bool isAlone) =>
    [
        .. isAlone ? [] : ((string, Func<Task>)[])[
            ("SendMessageAsync", () => mesh.SendMessageAsync("y")),
            ("SendDirectMessageAsync", () => mesh.SendDirectMessageAsync(to.PeerId, new JObject())),
            ("SendBinaryAsync", () => mesh.SendBinaryAsync(to.PeerId, new byte[2]))],
        ("PutAsync", () => mesh.Dht.PutAsync("other", 2)),
        ("GetAsync", () => mesh.Dht.GetAsync("other")),
        ("ListNetworksAsync", () => mesh.ListNetworksAsync()),
        ("DisconnectAsync", () => mesh.DisconnectAsync()),
        ("SetNetworkName", () => Task.Run(() => mesh.SetNetworkName("elsewhere"))),
        ("ConnectAsync", () => mesh.ConnectAsync()),
    ];

    private static bool Wait(Func<Task> call) => call().Wait(HangGuard / 4);
}
