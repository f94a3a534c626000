namespace Fleet;

internal enum Role
{
    Shop,
    Office,
}

/// <summary>The configuration section "Fleet".</summary>
internal sealed class FleetSettings
{
    public Role Role { get; set; }

    /// <summary>The version of the sale that this instance sends or reads. It stands for the version of the program that is deployed.</summary>
    public int SaleVersion { get; set; } = 2;

    /// <summary>The directory of the database and the updates. The default is beside the mesh's state directory.</summary>
    public string DataPath { get; set; } = "";

    /// <summary>How long the outbox and the download wait after a failure.</summary>
    public TimeSpan RetryDelay { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>How long an office may take to book a sale of this shop, before the sale goes to another.</summary>
    public TimeSpan BookingTimeout { get; set; } = TimeSpan.FromMinutes(1);

    public string UpdatesPath => Path.Combine(DataPath, "updates");

    public static FleetSettings Read(IConfiguration configuration)
    {
        string state = configuration["PeerPigeon:StatePath"]
            ?? throw new InvalidOperationException("PeerPigeon:StatePath is missing; set it to a directory of this machine, such as state/shop-1");
        FleetSettings settings = new() { DataPath = $"{Path.TrimEndingDirectorySeparator(state)}-data" };
        configuration.GetSection("Fleet").Bind(settings, binder => binder.ErrorOnUnknownConfiguration = true);
        settings.DataPath = Path.GetFullPath(settings.DataPath);
        return settings.SaleVersion is 1 or 2
            ? settings
            : throw new InvalidOperationException($"Fleet:SaleVersion is {settings.SaleVersion}; set it to 1 or 2");
    }
}
