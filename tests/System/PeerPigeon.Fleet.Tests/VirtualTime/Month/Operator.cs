using System.Security.Cryptography;
using PeerPigeon.Actors;

namespace Fleet.VirtualTime.Month;

/// <summary>Changes settings, sends firmware and polls the shops, and checks that every steady shop follows.</summary>
internal sealed class Operator(Chain chain)
{
    private const int ReportSeconds = 3600;

    private FleetSettings? _settings;
    private (OfficeMachine? Office, TimeSpan At) _configured;

    private bool MustBeCurrent => _configured.Office is { IsSteady: true } && chain.Agenda.Now - _configured.At >= Machine.RecoveryTime;

    public void Configure(OfficeMachine office)
    {
        FleetSettings settings = new((_settings?.TargetCelsius ?? 18) + 0.1m, ReportSeconds);
        chain.Agenda.Log($"{office} sets {settings}");
        chain.World.Run(() => office.Office.ConfigureAsync(settings));
        (_settings, _configured) = (settings, (office, chain.Agenda.Now));
        chain.Agenda.After(Machine.RecoveryTime, () => chain.AtOffice(Poll));
    }

    /// <summary>Asks a shop that has had a fault, or all shops if an office or the hub has had one.</summary>
    public void CheckRecovery(object? subject)
    {
        if (subject is ShopMachine { IsSteady: false } || chain.SteadyOffices is not { Count: > 0 } offices)
            return;
        OfficeMachine office = offices.FirstOrDefault(one => one == subject) ?? chain.Agenda.OneOf(offices);
        if (subject is ShopMachine shop)
            Check(office, shop, MustBeCurrent, Ask(office, shop));
        else
            Poll(office);
    }

    public void Poll(OfficeMachine office)
    {
        List<ShopMachine> steady = chain.Shops.FindAll(shop => shop.IsSteady);
        if (steady.Count == 0)
            return;      // Nobody has to answer, and an office without a link refuses the call.
        bool mustBeCurrent = MustBeCurrent;
        IReadOnlyDictionary<string, EdgeStatus?> statuses = chain.World.Run(() => office.Office.AskAllAsync());
        foreach (ShopMachine shop in steady)
        {
            chain.Agenda.Check(statuses.ContainsKey(shop.Name), () => $"{office} does not list {shop}");
            Check(office, shop, mustBeCurrent, statuses.GetValueOrDefault(shop.Name));
        }
    }

    public void SendFirmware(OfficeMachine office)
    {
        if (chain.Shops.FindAll(shop => shop.IsSteady) is not { Count: > 0 } steady)
            return;
        ShopMachine shop = chain.Agenda.OneOf(steady);
        var image = new byte[200_000];
        chain.Agenda.Random.NextBytes(image);
        chain.Agenda.Log($"{office} sends firmware to {shop}");
        chain.World.Run(() => office.Office.SendFirmwareAsync(shop.Name, new MemoryStream(image)));
        string? installed = chain.World.Run(() => office.Office.AskAsync(shop.Name)).Firmware;
        chain.Agenda.Check(installed == Convert.ToHexStringLower(SHA256.HashData(image)), () => $"{shop} has installed other firmware");
    }

    private EdgeStatus? Ask(OfficeMachine office, ShopMachine shop)
    {
        try
        {
            return chain.World.Run(() => office.Office.AskAsync(shop.Name));
        }
        catch (MeshException error)
        {
            chain.Agenda.Log($"{office} cannot ask {shop}: {error.Message}");
            return null;
        }
    }

    private void Check(OfficeMachine office, ShopMachine shop, bool mustBeCurrent, EdgeStatus? status)
    {
        chain.Agenda.Check(status is not null, () => $"{shop} does not answer {office}");
        chain.Agenda.Check(!mustBeCurrent || status?.Settings == _settings, () => $"{shop} has {status?.Settings} instead of {_settings}");
    }
}
