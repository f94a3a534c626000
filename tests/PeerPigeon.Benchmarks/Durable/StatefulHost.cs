using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors;
using PeerPigeon.Hocon;

namespace PeerPigeon.Benchmarks;

/// <summary>Builds the host of a mesh with a state directory, and with quotas that no benchmark reaches.</summary>
internal static class StatefulHost
{
    public static IHost Build(
        string hub, QueueProduct product, string name, string directory, Action<IServiceCollection>? configure = null, string hocon = "")
    {
        string sync = product is QueueProduct.Unflushed or QueueProduct.WithCustodian ? "normal" : "full";
        string settings = $$"""
            akka { loglevel = OFF, stdout-loglevel = OFF }
            peerpigeon { dht.store { sync = {{sync}}, file-bytes = 4GiB }, storage { queue-bytes = 2GiB, documents = 1000000, bytes = 1GiB } }
            {{hocon}}
            """;
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddPeerPigeon().AddAkka("bench", akka => akka
            .AddHocon(HoconConfig.Parse(settings), HoconAddMode.Prepend)
            .WithPeerPigeon(mesh =>
            {
                mesh.NetworkName = "bench";
                mesh.AllowGlobalFallback = false;
                mesh.SignalingUrl = new(hub);
                mesh.Name = name;
                mesh.StatePath = directory;
                if (product == QueueProduct.WithCustodian)
                    mesh.Buckets = ["default", .. Enumerable.Range(1, 99).Select(number => $"bucket-{number}")];
            }));
        configure?.Invoke(builder.Services);
        return builder.Build();
    }
}
