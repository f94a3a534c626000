using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>The service scope of an outbox or a context. It keeps its room after its end, so that a late call never goes to another mesh.</summary>
internal readonly record struct OutboxScope(IServiceProvider Services, CurrentRoom? Current)
{
    public CurrentRoom? Room => Current is { IsSelected: true } ? Current : null;

    public static OutboxScope Of(IServiceProvider services, IServiceProvider root)
    {
        try
        {
            return new(services, services == root ? null : services.GetService<CurrentRoom>());
        }
        catch (ObjectDisposedException)
        {
            // The options of a context may be kept beyond their scope.
            return new(services, Current: null);
        }
    }
}
