using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors;

namespace Fleet.RealTime.Drill;

/// <summary>A mesh with a fault that the drill must find: it drops its first durable message, and reports it as handled.</summary>
[SuppressMessage("Performance", "CA1852", Justification = "DispatchProxy derives from it.")]
internal class LossyMesh : DispatchProxy
{
    private const string DroppedId = "dropped";

    private object _target = null!;
    private bool _hasDropped;

    public static void Install(IServiceCollection services) =>
        services.AddSingleton(provider => Wrap(provider.GetRequiredService<MeshRegistry>().Get(MeshRegistry.DefaultName)));

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => targetMethod!.Name switch
    {
        nameof(IPeerPigeonMesh.EnqueueAsync) when !Interlocked.Exchange(ref _hasDropped, true) =>
            Task.FromResult(new EnqueuedMessage(DroppedId, default, DateTimeOffset.MaxValue)),
        $"get_{nameof(IPeerPigeonMesh.Queue)}" => Wrap(((IPeerPigeonMesh)_target).Queue),
        nameof(IMeshQueue.GetAsync) when args is [DroppedId, ..] => Task.FromResult(new QueuedMessage(DroppedId, "", "", QueueState.Handled)),
        _ => targetMethod.Invoke(_target, BindingFlags.DoNotWrapExceptions, binder: null, args, culture: null),
    };

    private static T Wrap<T>(T target)
        where T : class
    {
        T proxy = Create<T, LossyMesh>();
        ((LossyMesh)(object)proxy)._target = target;
        return proxy;
    }
}
