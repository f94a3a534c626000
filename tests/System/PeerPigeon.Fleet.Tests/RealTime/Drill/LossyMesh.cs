using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors;

namespace Fleet.RealTime.Drill;

/// <summary>A mesh with a fault that the drill must find: it sends another sale in place of the first one.</summary>
[SuppressMessage("Performance", "CA1852", Justification = "DispatchProxy derives from it.")]
internal class LossyMesh : DispatchProxy
{
    private IPeerPigeonMesh _target = null!;

    public static void Install(IServiceCollection services) =>
        services.AddSingleton(provider => Wrap(provider.GetRequiredService<MeshRegistry>().Get(MeshRegistry.DefaultName)));

    // Merely dropping the message would not lose it, because the outbox sends a row again whose message has vanished.
    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        if (targetMethod!.Name == nameof(IPeerPigeonMesh.EnqueueAsync) && args is [_, _, byte[] payload, ..])
            args[2] = Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(payload).Replace("\"R1\"", "\"R0\"", StringComparison.Ordinal));
        return targetMethod.Invoke(_target, BindingFlags.DoNotWrapExceptions, binder: null, args, culture: null);
    }

    private static IPeerPigeonMesh Wrap(IPeerPigeonMesh target)
    {
        IPeerPigeonMesh proxy = Create<IPeerPigeonMesh, LossyMesh>();
        ((LossyMesh)proxy)._target = target;
        return proxy;
    }
}
