using System.Linq.Expressions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>Limits the length of all columns.</summary>
public sealed class ShortStore(DbContextOptions<Store> options) : Store(options)
{
    protected override void ConfigureConventions(ModelConfigurationBuilder configurationBuilder)
    {
        configurationBuilder.Properties<string>().HaveMaxLength(50);
        configurationBuilder.Properties<byte[]>().HaveMaxLength(50);
    }
}

/// <summary>Stores enums and ids as text, and hides all rows, as a tenant's filter does outside a request.</summary>
public sealed class FilteredStore(DbContextOptions<Store> options) : Store(options)
{
    protected override void ConfigureConventions(ModelConfigurationBuilder configurationBuilder)
    {
        configurationBuilder.Properties<Enum>().HaveConversion<string>();
        configurationBuilder.Properties<Guid>().HaveConversion<string>();
    }

    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        base.OnModelCreating(modelBuilder);
        foreach (IMutableEntityType entity in modelBuilder.Model.GetEntityTypes())
            entity.SetQueryFilter(Expression.Lambda(Expression.Constant(false), Expression.Parameter(entity.ClrType)));
    }
}
