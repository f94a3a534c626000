namespace Fleet;

/// <summary>A sale as version 1 sends and reads it. The receipt number is unique within its shop.</summary>
internal sealed record SaleV1(string Receipt, decimal Amount);

/// <summary>Version 2 only adds an optional field, so each version can read the other, and machines can be upgraded in any order.</summary>
internal sealed record SaleV2(string Receipt, decimal Amount, string? Cashier = null);

/// <summary>The shared document that names the current update. It reaches shops that were off, unlike a publication.</summary>
internal sealed record Update(byte[] Sha256, long Length)
{
    public const string DocumentName = "update";

    public string GetFileName() => Convert.ToHexStringLower(Sha256);
}
