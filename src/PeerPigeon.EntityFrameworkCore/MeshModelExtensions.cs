using Microsoft.EntityFrameworkCore;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Adds the tables of the outbox and the inbox to a model. Call these methods in <c>OnModelCreating</c>, and then add a migration.</summary>
public static class MeshModelExtensions
{
    /// <summary>Adds the tables <c>PeerPigeonOutbox</c>, <c>PeerPigeonOutboxLease</c> and <c>PeerPigeonOutboxNetwork</c>.</summary>
    /// <param name="model">The model of the context that saves the messages.</param>
    /// <param name="schema">The schema of the tables, or null for the model's default.</param>
    public static ModelBuilder AddMeshOutbox(this ModelBuilder model, string? schema = null)
    {
        ArgumentNullException.ThrowIfNull(model);
        return model
            .Entity<OutboxMessage>(table =>
            {
                table.ToTable("PeerPigeonOutbox", schema).HasKey(row => row.Sequence);
                table.HasIndex(row => row.Id).IsUnique();
                table.HasIndex(row => new { row.Network, row.State, row.Sequence });
                table.Property(row => row.Network).HasMaxLength(NetworkName.MaxLength);
                table.Property(row => row.CreatedAt).HasTimeConversion();
                table.Property(row => row.Options);
            })
            .Entity<NetworkRow>(table =>
            {
                table.ToTable(NetworkRow.Table, schema).HasKey(row => new { row.Name, row.Kind });
                table.Property(row => row.Name).HasMaxLength(NetworkName.MaxLength);
            })
            .Entity<LeaseRow>(table =>
            {
                table.ToTable("PeerPigeonOutboxLease", schema).HasKey(row => row.Network);
                table.Property(row => row.Network).HasMaxLength(NetworkName.MaxLength);
            });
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
