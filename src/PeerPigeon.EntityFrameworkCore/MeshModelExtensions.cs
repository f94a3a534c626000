using Microsoft.EntityFrameworkCore;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Adds the tables of the outbox and the inbox to a model. Call these methods in <c>OnModelCreating</c>, and then add a migration.</summary>
public static class MeshModelExtensions
{
    /// <summary>Adds the table <c>PeerPigeonOutbox</c>, and ten further ones whose names begin with it.</summary>
    /// <remarks>
    /// The model's conventions apply to them, but the outbox ignores query filters. If the names of two networks in one database differ only in
    /// case, give the columns <c>Network</c> a binary collation on MySQL and SQL Server.
    /// </remarks>
    /// <param name="model">The model of the context that saves the messages.</param>
    /// <param name="schema">The schema of the tables, or null for the model's default.</param>
    public static ModelBuilder AddMeshOutbox(this ModelBuilder model, string? schema = null)
    {
        ArgumentNullException.ThrowIfNull(model);
        OutboxModel.AddTo(model, schema);
        return model;
    }

    /// <summary>Adds the tables <c>PeerPigeonInbox</c> and <c>PeerPigeonInboxHorizon</c>.</summary>
    /// <param name="model">The model of the context that saves the effects of the messages.</param>
    /// <param name="schema">The schema of the tables, or null for the model's default.</param>
    public static ModelBuilder AddMeshInbox(this ModelBuilder model, string? schema = null)
    {
        ArgumentNullException.ThrowIfNull(model);
        return model
            .Entity<InboxKey>(table =>
            {
                table.ToTable("PeerPigeonInbox", schema).HasIndex(row => row.CreatedAt);
                table.Property(row => row.Id).ValueGeneratedNever();
                table.Property(row => row.CreatedAt).HasTimeConversion();
            })
            .Entity<InboxHorizon>(table =>
            {
                table.ToTable("PeerPigeonInboxHorizon", schema).Property(row => row.Id).ValueGeneratedNever();
                table.Property(row => row.DeletedThrough).HasTimeConversion();
            });
    }
}
