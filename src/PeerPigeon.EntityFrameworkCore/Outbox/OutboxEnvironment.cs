using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>What all parts of the outbox of one context type share.</summary>
internal sealed record OutboxEnvironment(Type ContextType, MeshOutboxOptions Options, TimeProvider Time, ILogger Logger)
{
    public DbContext ContextOf(IServiceProvider scope) => (DbContext)scope.GetRequiredService(ContextType);
}
