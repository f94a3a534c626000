using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata.Builders;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>The tables of the outbox.</summary>
/// <remarks>
/// A release only adds to them, because a migration would drop data before the outbox could convert it. A new column of an old table is
/// nullable, so that the replicas of the previous release can save rows during a deployment.
/// </remarks>
internal static class OutboxModel
{
    public static void AddTo(ModelBuilder model, string? schema) => model
        .Entity<OutboxMessage>(table => Configure(table.ToTable("PeerPigeonOutbox", schema)))
        .Entity<DeliveryRow>(table =>
        {
            table.ToTable("PeerPigeonOutboxDelivery", schema).HasKey(row => new { row.RowId, row.Lane });
            table.HasIndex(row => new { row.Network, row.State, row.Lane, row.Position });
        })
        .Entity<LeaseRow>(table =>
        {
            table.ToTable("PeerPigeonOutboxLease", schema).HasKey(row => row.Network);
            table.Property(row => row.Network).HasMaxLength(NetworkName.MaxLength);
        })
        .Entity<FenceRow>(table =>
        {
            table.ToTable("PeerPigeonOutboxFence", schema).HasKey(row => new { row.Network, row.Version });
            table.Property(row => row.Network).HasMaxLength(NetworkName.MaxLength);
            table.HasOne<LeaseRow>().WithOne().HasForeignKey<FenceRow>(row => new { row.Network, row.Version })
                .HasPrincipalKey<LeaseRow>(lease => new { lease.Network, lease.Version });
        })
        .Entity<DatabaseRow>(table =>
        {
            table.ToTable("PeerPigeonOutboxDatabase", schema).Property(row => row.Id).ValueGeneratedNever();
            table.Property(row => row.RetentionValidUntil).HasTimeConversion();
        })
        .Entity<NetworkRow>(table =>
        {
            table.ToTable(NetworkRow.Table, schema).HasKey(row => new { row.Name, row.Kind });
            table.Property(row => row.Name).HasMaxLength(NetworkName.MaxLength);
        })
        .Entity<RoomRow>(table =>
        {
            table.ToTable(RoomRow.Table, schema).HasKey(row => row.Tag);
            table.Property(row => row.Tag).HasMaxLength(NetworkName.MaxLength);
        })
        .Entity<KeyRow>(table =>
        {
            table.ToTable("PeerPigeonOutboxKey", schema).Property(row => row.Id).ValueGeneratedNever();
            table.Property(row => row.ExpiresAt).HasTimeConversion();
            table.HasIndex(row => row.RowId);
            table.HasIndex(row => row.ExpiresAt);
        })
        .Entity<SubscriberRow>(table =>
        {
            table.ToTable("PeerPigeonOutboxSubscriber", schema).Property(row => row.Id).ValueGeneratedNever();
            table.HasIndex(row => row.Network);
        })
        .Entity<WithdrawalRow>(table =>
        {
            table.ToTable("PeerPigeonOutboxWithdrawal", schema).Property(row => row.Id).ValueGeneratedNever();
            table.Property(row => row.ExpiresAt).HasTimeConversion();
            table.HasIndex(row => new { row.Network, row.ExpiresAt });
        })
        .Entity<ReplayRow>(table =>
        {
            table.ToTable("PeerPigeonOutboxReplay", schema).HasKey(row => new { row.Network, row.Lane });
            table.Property(row => row.Since).HasTimeConversion();
        });

    private static void Configure(EntityTypeBuilder<OutboxMessage> table)
    {
        table.HasKey(row => row.Sequence);
        table.Property(row => row.Network).HasMaxLength(NetworkName.MaxLength);
        table.Property(row => row.CreatedAt).HasTimeConversion();
        table.Property(row => row.DueAt).HasTimeConversion();
        table.Property(row => row.Room).HasMaxLength(NetworkName.MaxLength);
        table.Property(row => row.Options);
        table.Property(row => row.IsEarly);
        table.Property(row => row.IsSelected);
        table.Property(row => row.Attempts);
        table.Property(row => row.IsRejected);
        table.Property(row => row.Layout);
        table.HasIndex(row => row.Id).IsUnique();
        table.HasIndex(row => new { row.Network, row.State, row.Sequence });

        // With it, neither kept events nor a subscriber's backlog slow down the searches for other rows.
        table.HasIndex(row => new { row.IsSelected, row.State, row.Network, row.Sequence });
        table.HasIndex(row => new { row.State, row.CreatedAt });
        table.HasIndex(row => new { row.Layout, row.Room });
    }
}
