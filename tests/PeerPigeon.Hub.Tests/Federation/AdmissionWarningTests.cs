using Akka.Actor;
using Akka.Event;

namespace PeerPigeon.Hub.Tests;

/// <summary>The clients of a legacy hub make no request that an admission could check.</summary>
public sealed class AdmissionWarningTests
{
    [Fact]
    public async Task Closed_hub_warns_that_clients_of_a_legacy_hub_bypass_its_admission()
    {
        await using HubServer other = await TestHub.StartAsync();
        TaskCompletionSource<string> warning = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await using HubServer hub = await TestHub.StartAsync($"foreign-hubs = [\"{other.Urls[0]}\"]", services =>
        {
            services.AddPeerPigeonHubTokens("0123456789abcdef0123456789abcdef");
            var system = (ActorSystem)services.Single(service => service.ServiceType == typeof(ActorSystem)).ImplementationInstance!;
            system.EventStream.Subscribe(system.ActorOf(Props.Create(() => new Listener(warning))), typeof(Warning));
        });

        Assert.Contains(other.Urls[0], await warning.Task.WaitAsync(TimeSpan.FromSeconds(60)), StringComparison.Ordinal);
    }

    private sealed class Listener(TaskCompletionSource<string> warning) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            if ($"{((Warning)message).Message}" is var text && text.Contains("without a token", StringComparison.Ordinal))
                warning.TrySetResult(text);
        }
    }
}
