using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.FSharp.Control;
using PeerPigeon.Actors.Hosting;

namespace PeerPigeon.Actors.Tests;

/// <summary>Mistakes in <c>AddMeshHandler</c> fail before the first message, with the remedy.</summary>
public sealed class MeshHandlerRegistrationTests
{
    private static readonly Action<TopicMessage<int>> Ignore = _ => { };

    private static readonly Dictionary<string, (Delegate Handler, string Remedy)> Signatures = new(StringComparer.Ordinal)
    {
        ["no message"] = ((int value) => value, "declare exactly one"),
        ["two messages"] = ((TopicMessage<int> one, TopicMessage<string> other) => 0, "has 2 parameters"),
        ["reference"] = ((TopicMessage<int> message, ref int count) => count++, "pass it by value"),
#pragma warning disable MA0147      // This is the mistake under test.
        ["async void"] = (new Action<TopicMessage<int>>(async _ => await Task.Yield()), "return a Task"),
#pragma warning restore MA0147
        ["nested task"] = ((TopicMessage<int> message) => Task.FromResult(Task.CompletedTask), "await it in the handler"),
        ["stream"] = ((TopicMessage<int> message) => AsyncEnumerable.Empty<int>(), "await it in the handler"),
        ["F# async"] = ((TopicMessage<int> message) => FSharpAsync.Sleep(1), "Async.StartAsTask"),
        ["F# async in a task"] = ((TopicMessage<int> message) => Task.FromResult(FSharpAsync.Sleep(1)), "Async.StartAsTask"),
        ["function"] = ((TopicMessage<int> message) => Ignore, "call it in the handler"),
        ["tasks"] = ((TopicMessage<int[]> message) => message.Value.Select(Task.FromResult), "await it in the handler"),
        ["multicast"] = (Ignore + Ignore, "call them from one delegate"),
    };

    private readonly HostApplicationBuilder _builder = Host.CreateEmptyApplicationBuilder(new());

    public static TheoryData<string> SignatureNames => [.. Signatures.Keys];

    [Theory, MemberData(nameof(SignatureNames))]
    public void Unsupported_signature_is_refused(string name)
    {
        ArgumentException error = Assert.Throws<ArgumentException>(() => _builder.Services.AddMeshHandler("sales", Signatures[name].Handler));

        Assert.StartsWith("the handler of 'sales'", error.Message, StringComparison.Ordinal);
        Assert.Contains(Signatures[name].Remedy, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Iterator_runs_although_its_reply_is_not_read()
    {
        var hasRun = false;
        using IHost host = _builder.Build();

        await new HandlerDelegate("sales", Book).InvokeAsync(message: null!, host.Services, CancellationToken.None);

        Assert.True(hasRun);

        IEnumerable<int> Book(TopicMessage<int> sale)
        {
            hasRun = true;
            yield return 1;
        }
    }

    [Theory, InlineData(""), InlineData("sales.#"), InlineData("sales.>.eu"), InlineData("taken")]
    public void Invalid_or_duplicate_pattern_is_refused(string pattern)
    {
        _builder.Services.AddMeshHandler("taken", Ignore).AddMeshHandler("other mesh", "taken", ReceiveOptions.Default, Ignore);

        Assert.Throws<ArgumentException>(nameof(pattern), () => _builder.Services.AddMeshHandler(pattern, Ignore));
    }

    [Fact]
    public Task Host_without_a_mesh_does_not_start()
    {
        _builder.Services.AddMeshHandler("sales", Ignore);

        return AssertStartFailsAsync("call AddPeerPigeon(options)");
    }

    [Fact]
    public Task Host_without_the_named_mesh_does_not_start()
    {
        _builder.Services.AddPeerPigeon(_ => { }).AddMeshHandler("orders", "sales", ReceiveOptions.Default, Ignore);

        return AssertStartFailsAsync("call WithPeerPigeon(\"orders\"");
    }

    [Fact]
    public Task Host_without_a_service_of_the_handler_does_not_start()
    {
        _builder.Services.AddPeerPigeon(_ => { }).AddMeshHandler("sales", (TopicMessage<int> sale, Uri ledger) => { });

        return AssertStartFailsAsync("parameter 'ledger', but no service System.Uri is registered");
    }

    [Fact]
    public Task Host_without_a_keyed_service_of_the_handler_does_not_start()
    {
        _builder.Services.AddPeerPigeon(_ => { }).AddSingleton(new Uri("file:///ledger"))
            .AddMeshHandler("sales", (TopicMessage<int> sale, [FromKeyedServices("north")] Uri ledger) => { });

        return AssertStartFailsAsync("with the key 'north'");
    }

    [Fact]
    public Task Handler_of_a_named_mesh_cannot_take_a_default_mesh_that_is_missing()
    {
        _builder.Services.AddAkka("backend", akka => akka.WithPeerPigeon("orders", _ => { }))
            .AddMeshHandler("orders", "sales", ReceiveOptions.Default, (TopicMessage<int> sale, IPeerPigeonMesh mesh) => { });

        return AssertStartFailsAsync("parameter 'mesh'");
    }

    [Fact]
    public async Task Each_mesh_has_only_its_own_handlers()
    {
        _builder.Services
            .AddAkka("backend", akka => akka.AddHocon(Hocon.HoconConfig.Parse(HostedNetwork.Quiet), HoconAddMode.Prepend)
                .WithPeerPigeon(mesh => mesh.NetworkName = "first").WithPeerPigeon("orders", mesh => mesh.NetworkName = "second"))
            .AddMeshHandler("sales", (TopicMessage<int> sale) => 0)
            .AddMeshHandler("orders", "orders.*", ReceiveOptions.Default, (TopicMessage<int> order) => 0);
        using IHost host = _builder.Build();
        await host.StartAsync();

        Assert.Equal(["sales"], PatternsOf(host.Services.GetRequiredService<IPeerPigeonMesh>()));
        Assert.Equal(["orders.*"], PatternsOf(host.Services.GetRequiredKeyedService<IPeerPigeonMesh>("orders")));
        await host.StopAsync();

        static IEnumerable<string> PatternsOf(IPeerPigeonMesh mesh) =>
            ((PeerPigeonMesh)mesh).View.Endpoints.Current.Endpoints.Select(endpoint => endpoint.Pattern).Distinct(StringComparer.Ordinal);
    }

    private async Task AssertStartFailsAsync(string remedy)
    {
        using IHost host = _builder.Build();

        InvalidOperationException error = await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync());

        Assert.StartsWith("the handler of 'sales'", error.Message, StringComparison.Ordinal);
        Assert.Contains(remedy, error.Message, StringComparison.Ordinal);
    }
}
