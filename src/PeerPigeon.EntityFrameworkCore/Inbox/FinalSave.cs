using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Saves the changes of an effect. A failure rolls back its whole transaction, so a savepoint would only cost a round trip.</summary>
internal static class FinalSave
{
    private static readonly ConditionalWeakTable<Type, StrongBox<bool>> Overrides = [];

    public static async Task SaveWithoutSavepointAsync(this DbContext db, CancellationToken cancel)
    {
        // An override may catch a failure and save again, which needs the savepoint.
        bool mayRecover = Overrides.GetValue(db.GetType(), type => new(OverridesSaving(type))).Value;
        bool wereEnabled = db.Database.AutoSavepointsEnabled;
        db.Database.AutoSavepointsEnabled = wereEnabled && mayRecover;
        try
        {
            await db.SaveChangesAsync(cancel);
        }
        finally
        {
            db.Database.AutoSavepointsEnabled = wereEnabled;
        }
    }

    private static bool OverridesSaving(Type context) => context.GetMethods(BindingFlags.Public | BindingFlags.Instance)
        .Any(method => method.Name == nameof(DbContext.SaveChangesAsync) && method.DeclaringType != typeof(DbContext));
}
