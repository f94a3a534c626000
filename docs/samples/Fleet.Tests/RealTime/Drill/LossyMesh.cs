using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors;

namespace Fleet.RealTime.Drill;

/// <summary>A mesh with a fault that the drill must find: it drops its first durable message, and reports it as handled.</summary>
[SuppressMessage("Performance", "CA1852", Justification = "DispatchProxy derives from it.")]
internal class LossyMesh : DispatchProxy
{
    private IPeerPigeonMesh _mesh = null!;
    private EnqueuedMessage? _dropped;

    public static void Install(IServiceCollection services) => services.AddSingleton(provider =>
    {
        IPeerPigeonMesh proxy = Create<IPeerPigeonMesh, LossyMesh>();
        ((LossyMesh)proxy)._mesh = provider.GetRequiredService<MeshRegistry>().Get(MeshRegistry.DefaultName);
        return proxy;
    });

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => targetMethod!.Name switch
    {
        nameof(IPeerPigeonMesh.EnqueueAsync) when _dropped is null =>
            Task.FromResult(_dropped = new("dropped", _mesh.PeerId, DateTimeOffset.MaxValue)),
        nameof(IPeerPigeonMesh.WaitForReceiptAsync) when args![0] as string == _dropped?.MessageId => Task.CompletedTask,
        _ => targetMethod.Invoke(_mesh, BindingFlags.DoNotWrapExceptions, binder: null, args, culture: null),
    };
}
