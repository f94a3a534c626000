using System.Linq.Expressions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Storage.ValueConversion;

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

/// <summary>Stores enums as text, and gives all strings a collation that ignores case, as each provider's manual shows.</summary>
public sealed class TextStore(DbContextOptions<Store> options) : Store(options)
{
    protected override void ConfigureConventions(ModelConfigurationBuilder configurationBuilder)
    {
        configurationBuilder.Properties<Enum>().HaveConversion<string>().HaveMaxLength(20);
        if (Database.IsNpgsql() || Database.IsSqlite())
            configurationBuilder.Properties<string>().UseCollation("nocase");
    }

    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        base.OnModelCreating(modelBuilder);
        if (Database.IsNpgsql())
            modelBuilder.HasCollation("nocase", locale: "en-u-ks-primary", provider: "icu", deterministic: false);
    }
}

/// <summary>Gives all times PostgreSQL's type.</summary>
public class TimestampStore(DbContextOptions<Store> options) : Store(options)
{
    protected override void ConfigureConventions(ModelConfigurationBuilder configurationBuilder) =>
        configurationBuilder.Properties<DateTimeOffset>().HaveColumnType("timestamptz");
}

/// <summary>One way to make that convention work with version 0.6.0: other column types.</summary>
public sealed class RetypedStore(DbContextOptions<Store> options) : TimestampStore(options)
{
    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        base.OnModelCreating(modelBuilder);
        foreach (IMutableProperty time in modelBuilder.Model.GetEntityTypes().SelectMany(entity => entity.GetProperties()))
        {
            if (time.ClrType == typeof(DateTimeOffset))
                time.SetColumnType("bigint");
        }
    }
}

/// <summary>The other way: no conversions.</summary>
public sealed class UnconvertedStore(DbContextOptions<Store> options) : TimestampStore(options)
{
    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        base.OnModelCreating(modelBuilder);
        foreach (IMutableProperty property in modelBuilder.Model.GetEntityTypes().SelectMany(entity => entity.GetProperties()))
            property.SetValueConverter((ValueConverter?)null);
    }
}

/// <summary>Adds a column to all tables, so that only <c>SaveChanges</c> can write them.</summary>
public sealed class AuditedStore(DbContextOptions<Store> options) : Store(options)
{
    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        base.OnModelCreating(modelBuilder);
        foreach (IMutableEntityType entity in modelBuilder.Model.GetEntityTypes())
            entity.AddProperty("ChangedBy", typeof(int));
    }
}
