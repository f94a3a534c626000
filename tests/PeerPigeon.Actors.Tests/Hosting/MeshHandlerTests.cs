using System.Threading.Channels;
using Akka.Actor;
using Akka.Event;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors.Common;
using static PeerPigeon.Actors.Tests.HostedNetwork;

namespace PeerPigeon.Actors.Tests;

/// <summary>What a handler of <c>AddMeshHandler</c> receives, and when.</summary>
public sealed class MeshHandlerTests : IAsyncLifetime
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);
    private static readonly To Office = To.Name("office");
    private static readonly CallOptions Patient = new() { Timeout = HangGuard };

    private readonly DirectoryInfo _states = Directory.CreateTempSubdirectory("pigeon-handlers-");
    private readonly Channel<string> _events = Channel.CreateUnbounded<string>();
    private readonly TaskCompletionSource _release = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private HostedNetwork _network = null!;
    private IHost _office = null!;
    private IPeerPigeonMesh _shop = null!;

    public async Task InitializeAsync() => _network = await HostedNetwork.StartAsync();

    public async Task DisposeAsync()
    {
        _release.TrySetResult();
        await _network.DisposeAsync();
        _states.Delete(recursive: true);
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public async Task One_registration_gets_each_kind_of_message_once_in_a_new_scope()
    {
        var scopes = 0;
        await StartAsync(services => services
            .AddScoped(_ => new Scoped(Interlocked.Increment(ref scopes), Note))
            .AddKeyedSingleton("currency", "EUR")
            .AddMeshHandler("sales.*", (TopicMessage<string> sale, Scoped scope, [FromKeyedServices("currency")] string currency) =>
            {
                Note($"{sale.Value} {sale.DeduplicationKey}{sale.Headers.Count} in {scope.Number}");
                return currency;
            }));

        await _shop.PublishAsync("sales.a", "published");
        await ExpectAsync("published 0 in 1", "disposed 1");
        Assert.Equal("EUR", await _shop.AskAsync<string>(Office, "sales.a", "asked", Patient));
        await ExpectAsync("asked 0 in 2", "disposed 2");
        await DeliverAsync(Office, "sales.a", "named", new() { DeduplicationKey = "till/7:" });
        await ExpectAsync("named till/7:0 in 3", "disposed 3");
        await DeliverAsync(To.Tag("site", "office"), "sales.a", "work");
        await ExpectAsync("work 0 in 4", "disposed 4");

        await _office.StopAsync();
        Assert.False(_events.Reader.TryRead(out string? extra), extra);
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public async Task Two_subscribers_of_one_topic_in_one_host_each_get_the_event_and_no_publication()
    {
        await StartAsync(services =>
        {
            services.AddMeshHandler("order.paid", Bill, new ReceiveOptions { Subscriber = "billing" });
            services.AddMeshHandler("order.paid", Ship, new ReceiveOptions { Subscriber = "shipping" });
            Assert.Throws<ArgumentException>(() => services.AddMeshHandler("order.paid", Ship, new ReceiveOptions { Subscriber = "billing" }));
        });
        await Of(_office).Queue.WaitUntilSubscribedAsync().WaitAsync(HangGuard);

        await Of(_office).PublishAsync("order.paid", "1040");
        await DeliverAsync(To.Subscribers, "order.paid", "1041");

        Assert.Equal(["billed 1041 as billing", "shipped 1041 as shipping"], (await ReadAsync(2)).Order(StringComparer.Ordinal));
        await _office.StopAsync();
        Assert.False(_events.Reader.TryRead(out string? extra), extra);

        void Bill(TopicMessage<string> order) => Note($"billed {order.Value} as {order.Subscriber}");

        void Ship(TopicMessage<string> order) => Note($"shipped {order.Value} as {order.Subscriber}");
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public async Task Batch_shares_one_scope_and_other_kinds_of_message_are_batches_of_one()
    {
        var scopes = 0;
        await StartAsync(services => services
            .AddScoped(_ => new Scoped(Interlocked.Increment(ref scopes), Note))
            .AddMeshHandler("sales", async (IReadOnlyList<TopicMessage<string>> sales, Scoped scope) =>
            {
                Note($"{string.Concat(sales.Select(sale => sale.Value))} in {scope.Number}");
                await _release.Task;
                return sales.Count;
            }));
        await _shop.EnqueueAsync(Office, "sales", "first", Day);
        await ExpectAsync("first in 1");

        await _shop.EnqueueBatchAsync("abc".Select(letter => new MeshPubSub.Enqueue(Office, "sales", $"{letter}", Day)));
        await _shop.Storage.WaitForCopiesAsync(1, HangGuard);
        _release.SetResult();
        await ExpectAsync("disposed 1", "abc in 2", "disposed 2");

        await _shop.PublishAsync("sales", "published");
        await ExpectAsync("published in 3", "disposed 3");
        Assert.Equal(1, await _shop.AskAsync<int>(Office, "sales", "asked", Patient));
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public async Task Every_kind_of_result_is_awaited_and_becomes_the_reply()
    {
        await StartAsync(services => services
            .AddScoped(_ => new Scoped(7, _ => { }))
            .AddMeshHandler("void", (TopicMessage<int> _) => { })
            .AddMeshHandler("task", async (TopicMessage<int> _) => await Task.Yield())
            .AddMeshHandler("value-task", async ValueTask (TopicMessage<int> _) => await Task.Yield())
            .AddMeshHandler("task-of", (CancellationToken cancel, TopicMessage<int> request) => Task.FromResult(request.Value))
            .AddMeshHandler("value-task-of", (TopicMessage<int> request) => ValueTask.FromResult(request.Value))
            .AddMeshHandler("optional", (TopicMessage<int> request, int absent = 4) => absent)
            .AddMeshHandler("lazy", (TopicMessage<int> request, Scoped scope) => Enumerable.Range(0, 1).Select(_ => scope.IsDisposed)));

        int?[] replies = await Task.WhenAll(((string[])["void", "task", "value-task", "task-of", "value-task-of", "optional"])
            .Select(topic => _shop.AskAsync<int?>(Office, topic, 3, Patient)));

        Assert.Equal([null, null, null, 3, 3, 4], replies);
        Assert.False(Assert.Single(await _shop.AskAsync<bool[]>(Office, "lazy", 3, Patient)));
    }

    [Fact]
    public async Task Publications_keep_their_order_past_exceptions_and_unreadable_values()
    {
        await StartAsync(services => services.AddMeshHandler("sales", async (TopicMessage<int> sale) =>
        {
            await Task.Yield();
            Note($"{sale.Value} after {sale.Missed}");
            if (sale.Value == 1)
                throw new InvalidOperationException("the ledger is locked");
        }));
        Channel<string> warnings = Warnings(_office);

        await _shop.PublishAsync("sales", "no number");
        for (var sale = 0; sale < 200; sale++)
            await _shop.PublishAsync("sales", sale);

        await ExpectAsync([.. Enumerable.Range(0, 200).Select(sale => $"{sale} after {(sale == 0 ? 1 : 0)}")]);
        await ReadUntilAsync(warnings, "The handler of 'sales' threw");
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public async Task Durable_message_is_delivered_again_if_its_scope_fails_to_complete()
    {
        var scopes = 0;
        await StartAsync(services => services
            .AddScoped(_ => new Scoped(++scopes, disposed => Note(scopes > 1 ? disposed : throw new IOException("the commit failed"))))
            .AddMeshHandler("sales", (TopicMessage<string> sale, Scoped scope) => Note($"attempt {sale.Attempt}")));

        await DeliverAsync(Office, "sales", "receipt");

        await ExpectAsync("attempt 1", "attempt 2", "disposed 2");
    }

    [Fact]
    public async Task Concurrency_limit_applies_to_all_kinds_together()
    {
        await StartAsync(services => services.AddMeshHandler(
            "sales", new ReceiveOptions { MaxConcurrency = 1, Capacity = 1 }, async (TopicMessage<string> sale) =>
            {
                Note($"{sale.Value} began");
                await _release.Task;
                Note($"{sale.Value} ended");
            }).AddMeshHandler("ping", (TopicMessage<int> _) => { }));

        Task asked = _shop.AskAsync<string>(Office, "sales", "request", Patient);
        await ExpectAsync("request began");
        await _shop.PublishAsync("sales", "publication");
        await _shop.AskAsync<string>(Office, "ping", 0, Patient);
        _release.SetResult();

        await ExpectAsync("request ended", "publication began", "publication ended");
        await asked;
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public async Task Members_of_a_group_share_the_publications()
    {
        void AddWorker(IServiceCollection services) =>
            services.AddMeshHandler("jobs", new ReceiveOptions { Group = "workers" }, (TopicMessage<int> job) => Note($"{job.Value:00}"));
        await StartAsync(AddWorker);
        IHost second = await StartHostAsync("second", AddWorker);
        await WaitUntilKnownAsync(second);

        for (var job = 0; job < 40; job++)
            await _shop.PublishAsync("jobs", job);

        Assert.Equal(Enumerable.Range(0, 40).Select(job => $"{job:00}"), (await ReadAsync(40)).Order(StringComparer.Ordinal));
        await Task.WhenAll(_office.StopAsync(), second.StopAsync());
        Assert.False(_events.Reader.TryRead(out string? extra), extra);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Message_on_disk_reaches_the_handler_after_a_restart_without_a_network()
    {
        await StartAsync(services => services.AddMeshHandler("sales", (TopicMessage<string> sale) =>
        {
            Note("stored");
            throw new IOException("the ledger is locked");
        }));
        await _shop.EnqueueAsync(Office, "sales", "receipt", Day, new() { DeduplicationKey = "till/1" });
        await ExpectAsync("stored");
        await _office.StopAsync();
        TaskCompletionSource<string?> handled = new(TaskCreationOptions.RunContinuationsAsynchronously);

        await StartHostAsync(
            "office", services => services.AddMeshHandler("sales", (TopicMessage<string> sale) => handled.TrySetResult(sale.DeduplicationKey)),
            options => options.AutoConnect = false);

        Assert.Equal("till/1", await handled.Task.WaitAsync(HangGuard));
    }

    [Theory, InlineData("publication"), InlineData("request"), InlineData("durable")]
    [Trait("Tier", "Commit")]
    public async Task Running_handler_finishes_before_the_services_stop(string kind)
    {
        await StartAsync(services => services
            .AddMeshHandler("sales", async (TopicMessage<string> sale, IHostApplicationLifetime lifetime, IPeerPigeonMesh mesh) =>
            {
                Note("began");
                await Task.Delay(Timeout.Infinite, lifetime.ApplicationStopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                Note(await mesh.AskAsync<string>(To.Name("shop"), "price", 0, Patient));
            })
            .AddSingleton<IHostedService>(new DelegateService { OnStop = () => Task.Run(() => Note("service stopped")) }));
        _shop.Handle<int, string>("price", (_, _) => Task.FromResult("ended"));
        Task sent = kind switch
        {
            "publication" => _shop.PublishAsync("sales", ""),
            "request" => _shop.AskAsync<string>(Office, "sales", "", Patient),
            _ => _shop.EnqueueAsync(Office, "sales", "", Day),
        };
        await ExpectAsync("began");

        await _office.StopAsync().WaitAsync(HangGuard);

        await ExpectAsync("ended", "service stopped");
        await sent;
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public async Task Queued_publications_are_handled_at_a_stop()
    {
        await StartAsync(services => services
            .AddMeshHandler("sales", async (TopicMessage<int> sale, IHostApplicationLifetime lifetime) =>
            {
                await Task.Delay(Timeout.Infinite, lifetime.ApplicationStopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                Note("handled");
            }));
        IPeerPigeonMesh office = Of(_office);
        await using IAsyncEnumerator<TopicMessage<int>> witness = office.SubscribeAsync<int>("sales").GetAsyncEnumerator();
        for (var sale = 0; sale < 3; sale++)
        {
            await office.PublishAsync("sales", sale);
            await witness.MoveNextAsync().AsTask().WaitAsync(HangGuard);
        }

        await _office.StopAsync().WaitAsync(HangGuard);

        await ExpectAsync("handled", "handled", "handled");
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public async Task Stop_waits_for_a_handler_whose_caller_has_given_up()
    {
        await StartAsync(services => services
            .AddMeshHandler("sales", async (TopicMessage<string> sale, CancellationToken cancel) =>
            {
                Note("began");
                await Task.Delay(Timeout.Infinite, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                Note("cancelled");
                await _release.Task;
            }));
        using CancellationTokenSource giveUp = new();
        Task asked = _shop.AskAsync<string>(Office, "sales", "", Patient, giveUp.Token);
        await ExpectAsync("began");
        await giveUp.CancelAsync();
        await ExpectAsync("cancelled");

        Task idle = ((PeerPigeonMesh)Of(_office)).View.Endpoints.Running.WhenIdle();

        Assert.False(idle.IsCompleted);
        _release.SetResult();
        await Task.WhenAll(idle, _office.StopAsync()).WaitAsync(HangGuard);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => asked);
    }

    [Fact, Trait("Category", "Long")]
    public async Task Publications_that_a_stop_cannot_wait_for_are_logged()
    {
        await StartAsync(services => services
            .AddMeshHandler("sales", async (TopicMessage<int> sale) =>
            {
                Note("began");
                await _release.Task;
            })
            .AddMeshHandler("ping", (TopicMessage<int> _) => { }));
        Channel<string> warnings = Warnings(_office);
        for (var sale = 0; sale < 3; sale++)
            await Of(_office).PublishAsync("sales", sale);
        await Of(_office).AskAsync<string>(Office, "ping", 0, Patient);
        await ExpectAsync("began");

        Task drained = ((PeerPigeonMesh)Of(_office)).DrainAsync(TimeProvider.System, CancellationToken.None);
        // Outlasts the stall timeout, which a real host measures in real time.
        await Task.Delay(CallLimits.StallTimeout + TimeSpan.FromSeconds(0.5));
        _release.SetResult();

        await drained.WaitAsync(HangGuard);
        await ReadUntilAsync(warnings, "before its handler had taken 2 of them");
    }

    [Theory, InlineData("subscribe"), InlineData("serve")]
    [Trait("Tier", "Commit")]
    public async Task Member_with_one_right_gets_what_that_right_allows(string right)
    {
        MeshRoster.CreateNetwork(new() { NetworkName = "team", Name = "shop", StatePath = StateOf("shop"), SignalingUrl = _network.Hub });
        _shop = Of(await StartHostAsync("shop", configure: options => options.RequireManagedNetwork = true));
        await _shop.Roster.SetPolicyAsync($$"""{ "roles": { "office": { "{{right}}": ["sales"] } } }""");
        string invitation = await _shop.Roster.InviteAsync("office", ["office"]);
        _office = await StartHostAsync(
            "office", services => services.AddMeshHandler("sales", (TopicMessage<string> sale) => Note(sale.Value)),
            options => (options.Invitation, options.AutoConnect) = (invitation, false));
        Channel<string> warnings = Warnings(_office);
        await Of(_office).ConnectAsync();
        await Of(_office).Roster.WaitUntilAdmittedAsync().WaitAsync(HangGuard);
        await WaitUntilKnownAsync(_office);

        await _shop.PublishAsync("sales", "published");
        Exception? refusal = await Record.ExceptionAsync(() => _shop.AskAsync<string>(Office, "sales", "asked", Patient));

        Assert.Equal(right == "serve" ? null : MeshErrors.Forbidden, (refusal as MeshException)?.Code);
        await ExpectAsync(right == "serve" ? "asked" : "published");
        if (right == "subscribe")
        {
            await DeliverAsync(To.Role("office"), "sales", "work");
            await ExpectAsync("work");
        }

        _office.Services.GetRequiredService<ActorSystem>().Log.Warning("last line");
        Assert.DoesNotContain(await ReadUntilAsync(warnings, "last line"), line => line.Contains("may not", StringComparison.Ordinal));
        await _office.StopAsync();
        Assert.False(_events.Reader.TryRead(out string? extra), extra);
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public async Task Peer_in_fallback_offers_only_the_handlers_that_opted_in()
    {
        _shop = Of(await StartHostAsync("shop", configure: options => options.NetworkName = "global"));
        _office = await StartHostAsync("office", services => services
            .AddMeshHandler("private", (TopicMessage<string> message) => Note(message.Value))
            .AddMeshHandler("public", new ReceiveOptions { InGlobal = true }, (TopicMessage<string> message) => Note(message.Value)),
            options => options.AllowGlobalFallback = true);
        await UntilAsync(async () => await _shop.AskAllAsync<string>(To.All, "public", "asked", Patient).AnyAsync(reply => reply.Error is null));

        await _shop.PublishAsync("private", "leaked");
        MeshException refusal = await Assert.ThrowsAsync<MeshException>(
            () => _shop.AskAsync<string>(Of(_office).PeerId, "private", "leaked", Patient));
        await _shop.PublishAsync("public", "published");

        Assert.Equal(MeshErrors.NoHandler, refusal.Code);
        await ExpectAsync("asked", "published");
    }

    private static Channel<string> Warnings(IHost host)
    {
        var lines = Channel.CreateUnbounded<string>();
        ActorSystem system = host.Services.GetRequiredService<ActorSystem>();
        system.EventStream.Subscribe<Warning>(system.ActorOf(Props.Create(() => new WarningReader(lines.Writer))));
        return lines;
    }

    private static Task<List<string>> ReadUntilAsync(Channel<string> lines, string text) => lines.Reader.ReadAllAsync()
        .TakeWhile(line => !line.Contains(text, StringComparison.Ordinal)).ToListAsync().AsTask().WaitAsync(HangGuard);

    private async Task StartAsync(Action<IServiceCollection> office)
    {
        _shop = Of(await StartHostAsync("shop"));
        await WaitUntilKnownAsync(_office = await StartHostAsync("office", office));
    }

    private Task<IHost> StartHostAsync(string name, Action<IServiceCollection>? services = null, Action<MeshOptions>? configure = null) =>
        _network.HostAsync(
            options =>
            {
                (options.Name, options.StatePath, options.Tags["site"]) = (name, StateOf(name), name);
                configure?.Invoke(options);
            },
            services);

    private async Task WaitUntilKnownAsync(IHost host)
    {
        await UntilAsync(() => _shop.FindMembers(Of(host).PeerId).Count + Of(host).FindMembers(To.Name("shop")).Count == 2);
        await Of(host).WaitUntilKnownAsync(To.Name("shop"));
    }

    private async Task DeliverAsync(To to, string topic, string value, CallOptions? options = null) =>
        await _shop.WaitForReceiptAsync((await _shop.EnqueueAsync(to, topic, value, Day, options)).MessageId).WaitAsync(HangGuard);

    private string StateOf(string name) => Path.Combine(_states.FullName, name);

    private void Note(string what) => _events.Writer.TryWrite(what);

    private Task<List<string>> ReadAsync(int count) => _events.Reader.ReadAllAsync().Take(count).ToListAsync().AsTask().WaitAsync(HangGuard);

    private async Task ExpectAsync(params string[] events) => Assert.Equal(events, await ReadAsync(events.Length));

    private sealed class Scoped(int number, Action<string> note) : IAsyncDisposable
    {
        public int Number => number;

        public bool IsDisposed { get; private set; }

        public async ValueTask DisposeAsync()
        {
            await Task.Yield();
            IsDisposed = true;
            note($"disposed {number}");
        }
    }

    internal sealed class WarningReader(ChannelWriter<string> lines) : UntypedActor
    {
        protected override void OnReceive(object message) => lines.TryWrite($"{((Warning)message).Message}");
    }
}
