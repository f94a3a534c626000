namespace PeerPigeon.ShopCheck;

/// <summary>Prints each claim that holds, and throws at the first one that does not.</summary>
internal static class Check
{
    /// <summary>Only a hang takes this long, also on a busy machine.</summary>
    public static readonly TimeSpan HangGuard = TimeSpan.FromMinutes(4);

    public static void That(bool holds, string claim)
    {
        if (!holds)
            throw new InvalidOperationException($"expected that {claim}");
        Console.WriteLine($"{DateTime.UtcNow:HH:mm:ss} ok: {claim}");
    }

    public static Task EventuallyAsync(Func<bool> holds, string claim) => EventuallyAsync(() => Task.FromResult(holds()), claim);

    public static async Task EventuallyAsync(Func<Task<bool>> holds, string claim)
    {
        using CancellationTokenSource hang = new(HangGuard);
        bool hasHeld = await holds();
        while (!hasHeld && !hang.IsCancellationRequested)
        {
            await Task.Delay(250, CancellationToken.None);
            hasHeld = await holds();
        }

        That(hasHeld, claim);
    }
}
