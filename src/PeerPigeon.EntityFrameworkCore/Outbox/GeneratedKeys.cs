using System.Collections;
using System.Reflection;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Refuses a message with an entity whose key the database has not generated yet, because that key would arrive as 0.</summary>
/// <remarks>It searches the value, its properties and their items. A key that was copied out of an entity is only a number.</remarks>
internal static class GeneratedKeys
{
    /// <exception cref="InvalidOperationException">The value has such an entity.</exception>
    public static void Require(DbContext db, object? value)
    {
        foreach (object entity in EntitiesIn(db, value))
        {
            EntityEntry entry = db.Entry(entity);
            if (entry.State == EntityState.Added && entry.Properties.FirstOrDefault(property => property.IsTemporary) is { } key)
            {
                throw new InvalidOperationException(
                    $"{entry.Metadata.ClrType.Name}.{key.Metadata.Name} has no value until it is saved; begin a transaction, and call SaveChanges "
                    + "before you add the message, or generate the key in your program");
            }
        }
    }

    private static IEnumerable<object> EntitiesIn(DbContext db, object? value)
    {
        if (value is null)
            return [];
        IEnumerable<object?> members = value.GetType().GetProperties(BindingFlags.Instance | BindingFlags.Public)
            .Where(property => property.CanRead && property.GetIndexParameters().Length == 0 && MayHoldEntities(property.PropertyType))
            .Select(property => property.GetValue(value));
        IEnumerable<object?> parts = IsEntity(value.GetType()) ? [value] : members.Prepend(value).SelectMany(ItemsOf);
        return parts.OfType<object>().Where(part => IsEntity(part.GetType()));

        bool IsEntity(Type type) => db.Model.FindRuntimeEntityType(type)?.FindPrimaryKey() is not null;

        bool MayHoldEntities(Type type) => IsEntity(type.GetElementType() ?? type) || type.GenericTypeArguments.Any(IsEntity);

        // Any other sequence may be lazy, and must be enumerated only once.
        IEnumerable<object?> ItemsOf(object? part) => part is ICollection items && MayHoldEntities(part.GetType()) ? items.Cast<object?>() : [part];
    }
}
